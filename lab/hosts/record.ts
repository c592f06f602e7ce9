import { readFileSync } from 'node:fs'
import { z } from 'zod'

/** The service manager of etcd on a host. A host with HAProxy and a bastion have no etcd. */
const kinds = ['systemd', 'docker', 'supervise', 'script', 'kubeadm', 'haproxy', 'bastion'] as const

const host = z.object({
  name: z.string(),
  address: z.string(),
  kind: z.enum(kinds),
})

/** The description of a running lab. With it, other processes can use the lab, and end it if its owner has died. */
const record = z.object({
  /** The third part of its IPv4 addresses. */
  number: z.int(),
  directory: z.string(),
  cluster: z.string(),
  tls: z.boolean(),
  /** True if the hosts have IPv6 addresses only. */
  ipv6: z.boolean().default(false),
  /** True if the hosts have the network and the logins of a company. */
  company: z.boolean().default(false),
  /** The size of each disk. */
  diskGiB: z.int().default(4),
  /** The versions of etcd on the hosts, such as `3.6.16`. The members run the first one. */
  versions: z.array(z.string()),
  /** The version of Kubernetes, if kubeadm set the hosts up. */
  kubernetes: z.string().optional(),
  /** The read-only layers of the hosts' file systems, from top to bottom. */
  layers: z.array(z.string()),
  /** The directory of etcd.service. */
  unitDirectory: z.string(),
  members: z.record(z.string(), z.string()),
  spares: z.array(z.string()),
  hosts: z.array(host),
  /** The process that ends the lab. Missing if the lab keeps running after its command. */
  owner: z.object({ pid: z.int(), startedTicks: z.string() }).optional(),
  /** ISO time in UTC. */
  since: z.string(),
})

export type HostsLabRecord = z.output<typeof record>
export type LabHostKind = (typeof kinds)[number]
export type RecordedHost = HostsLabRecord['hosts'][number]

export const canRunEtcd = ({ kind }: Pick<RecordedHost, 'kind'>): boolean =>
  kind !== 'haproxy' && kind !== 'bastion'

/** Reads the description of a lab. Undefined if the file is missing or invalid. */
export function readRecord(file: string): HostsLabRecord | undefined {
  try {
    return record.parse(JSON.parse(readFileSync(file, 'utf8')))
  } catch {
    return undefined
  }
}

/**
 * Returns the start time of a process, in clock ticks since boot. It differs for a later process with the same PID.
 * Undefined if the process does not exist.
 */
export function startedTicks(pid: number): string | undefined {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8')
    // proc_pid_stat(5): the start time is field 22. Field 2 is a name, which may contain spaces and brackets.
    return stat.slice(stat.lastIndexOf(')') + 2).split(' ')[19]
  } catch {
    return undefined
  }
}
