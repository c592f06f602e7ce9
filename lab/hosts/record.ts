import { readFileSync } from 'node:fs'
import { z } from 'zod'

/** Host kinds, named after the way etcd is managed. HAProxy and bastion hosts do not run etcd. */
const kinds = ['systemd', 'docker', 'supervise', 'script', 'kubeadm', 'haproxy', 'bastion'] as const

const host = z.object({
  name: z.string(),
  address: z.string(),
  kind: z.enum(kinds),
})

/** Describes a running lab. Other processes read this to use the lab, or to stop the lab if its owner has died. */
const record = z.object({
  /** The third octet of the lab's IPv4 addresses. */
  number: z.int(),
  directory: z.string(),
  cluster: z.string(),
  tls: z.boolean(),
  /** True if the hosts have IPv6 addresses only. */
  ipv6: z.boolean().default(false),
  /** True if the lab simulates a corporate network and SSH setup. */
  company: z.boolean().default(false),
  /** The size of each disk. */
  diskGiB: z.int().default(4),
  /** The etcd versions on the hosts, such as `3.6.16`. The members run the first one. */
  versions: z.array(z.string()),
  /** The Kubernetes version, if the hosts were set up with kubeadm. */
  kubernetes: z.string().optional(),
  /** The read-only layers of the hosts' file systems, from top to bottom. */
  layers: z.array(z.string()),
  /** The directory of etcd.service. */
  unitDirectory: z.string(),
  members: z.record(z.string(), z.string()),
  spares: z.array(z.string()),
  hosts: z.array(host),
  /** The process responsible for stopping the lab. Absent if the lab outlives the command that started it. */
  owner: z.object({ pid: z.int(), startedTicks: z.string() }).optional(),
  /** ISO time in UTC. */
  since: z.string(),
})

export type HostsLabRecord = z.output<typeof record>
export type LabHostKind = (typeof kinds)[number]
export type RecordedHost = HostsLabRecord['hosts'][number]

export const canRunEtcd = ({ kind }: Pick<RecordedHost, 'kind'>): boolean =>
  kind !== 'haproxy' && kind !== 'bastion'

/** Reads a lab's description. Returns undefined if the file is missing or invalid. */
export function readRecord(file: string): HostsLabRecord | undefined {
  try {
    return record.parse(JSON.parse(readFileSync(file, 'utf8')))
  } catch {
    return undefined
  }
}
