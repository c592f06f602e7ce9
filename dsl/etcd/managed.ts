import { type ClusterAccess, hostsIn, type SectionReport } from '../plugin/inventory-section.ts'
import { managingPrograms, procedureOf } from './managers.ts'
import type { EtcdClusterSource, EtcdInventory } from './schema.ts'

/** The settings of a cluster that another program manages. */
export type ManagedEtcd = Readonly<NonNullable<EtcdClusterSource['managed']>> & {
  /** The members' hosts that have an SSH login. */
  readonly logins: readonly string[]
}

const transportOf = ({ hosts, defaults }: EtcdInventory, host: string): string =>
  hosts[host]?.ssh?.transport ?? defaults.ssh?.transport ?? ''

export const hasSsh = (source: EtcdInventory, host: string): boolean =>
  !['none', 'local'].includes(transportOf(source, host))

export const managedFrom = (source: EtcdInventory, { managed, members }: EtcdClusterSource) =>
  managed && { ...managed, logins: Object.values(members).filter((host) => hasSsh(source, host)) }

export const managedAccess = ({ by, workHost, loadBalanced }: ManagedEtcd): ClusterAccess => ({
  workHost,
  lacks: {
    process: `${procedureOf(by)} To restore a backup, run etcd-export-snapshot, which prints the commands.`,
    host: `Quorate does not manage the hosts of this cluster. ${procedureOf(by)}`,
    ...(loadBalanced && {
      members:
        'Its members cannot be reached one by one, which rules out defragmentation, clearing alarms, leader transfers and comparing their data. Pass an endpoint for each member to `quorate inventory discover`.',
    }),
  },
})

export function checkManaged(source: EtcdInventory, name: string, report: SectionReport): void {
  const cluster = source.clusters[name]
  if (!cluster) return
  const wrong = (path: readonly string[], message: string, hint: string) =>
    report.atKey(['clusters', name, ...path], { code: 'WRONG_VALUE', message, hint })
  const managed = managedFrom(source, cluster)
  if (!managed) {
    const host = hostsIn(cluster).find((one) => !hasSsh(source, one))
    const hint = 'If another program manages it, add "managed: { by: other, workHost: HOST }".'
    if (host) wrong([], `Cluster "${name}" needs an SSH login on "${host}".`, hint)
    return
  }
  const { by, workHost, loadBalanced, saveToken, logins } = managed
  report.requireHost(['clusters', name, 'managed', 'workHost'], workHost)
  if (transportOf(source, workHost) === 'none')
    wrong(
      ['managed', 'workHost'],
      `There is no login on "${workHost}".`,
      'Use a host with SSH or "transport: local".',
    )
  for (const key of ['spares', 'leftOut'] as const)
    if (cluster[key].length > 0) wrong([key], `A managed cluster cannot have "${key}".`, 'Remove this key.')
  if (loadBalanced && (Object.keys(cluster.members).length > 1 || logins.length > 0))
    wrong(
      ['managed', 'loadBalanced'],
      'A load-balanced cluster has only one address.',
      'List one member, on a host with "transport: none".',
    )
  if (saveToken && (!managingPrograms[by].serverDirectory || logins.length === 0))
    wrong(
      ['managed', 'saveToken'],
      'The token can only be read from k3s or RKE2 servers over SSH.',
      'Remove this key, and store the token yourself.',
    )
  else if (saveToken && !cluster.backup?.recipients.length)
    wrong(['managed', 'saveToken'], 'The token is only saved in encrypted backups.', 'Set backup.recipients.')
}
