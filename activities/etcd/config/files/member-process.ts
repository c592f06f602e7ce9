import type { Inventory } from '../../../../dsl/inventory/inventory.ts'
import { attempt } from '../../../common/failure.ts'
import { shellScript } from '../../../common/shell-script.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { readOutput } from '../../access/host/ask.ts'
import type { EtcdHost } from '../../access/host/etcd-host.ts'
import { logOf } from '../../access/host/names.ts'
import { type Identity, readIdentity } from '../../access/host/wal-head.ts'
import { type SettingValues, valuesOf } from '../formats/settings-text.ts'
import { processSettings } from './running-etcd.ts'

/** A running etcd, described by the files that it has open. Paths are those of the host. */
export interface EtcdProcess {
  readonly dataDir: string
  /** The directory of its write-ahead log; "" if that is unknown. */
  readonly log: string
  readonly identity: Identity | undefined
  /** What it was started with. Only `config-file` if it has one. */
  readonly settings: SettingValues
}

/** Lists the etcd processes on a host. A directory that is among `known` gets that spelling, despite symbolic links. */
export async function readEtcdProcesses(
  host: RemoteHost,
  known: readonly string[],
): Promise<readonly EtcdProcess[]> {
  // The output contains the beginning of a segment, which may include keys and values.
  const output = await readOutput(host, 'The etcd processes', listScript, known, { prints: 'data' })
  return output
    .split('\u001E')
    .slice(1)
    .map((part) => {
      const [line = '', ...words] = part.split('\n')
      const [dataDir = '', log = '', head = ''] = line.split('\t')
      const settings = valuesOf(processSettings(words.join('\n')) ?? new Map())
      return { dataDir, log, identity: readIdentity(Buffer.from(head, 'hex')), settings }
    })
}

const listScript = shellScript('etcd/config/files/list-etcds.sh')

/** What tells a member's process from the others on its machine. */
export interface Marks {
  readonly identities: readonly Identity[]
  /** The directories in the configuration of its service, if they differ from the inventory. */
  readonly dataDir?: string | undefined
  readonly walDir?: string | undefined
}

/** Finds the process of the member on a host, whichever directory it uses. Throws `ActionError` on failure. */
export async function findMemberProcess(target: EtcdHost, marks: Marks): Promise<EtcdProcess | undefined> {
  const { remote, layout, context } = target
  const foreign = directoriesOfOthers(context.inventory, target)
  const own = [layout.dataDir, logOf(layout), marks.dataDir, marks.walDir].filter(
    (path) => path !== undefined,
  )
  const all = await readEtcdProcesses(remote, [...own, ...foreign])
  // A temporary etcd of a run has a copy of a member's data.
  const isTemporary = ({ dataDir }: EtcdProcess) =>
    dataDir.includes('.quorate-') || dataDir.startsWith(`${remote.workDir}/`)
  const unclaimed = all.filter((one) => !foreign.includes(one.dataDir) && !isTemporary(one))
  const identified = unclaimed.filter(({ identity }) =>
    marks.identities.some((one) => isSameIdentity(one, identity)),
  )
  return (
    all.find(({ dataDir }) => dataDir === layout.dataDir) ??
    unclaimed.find(({ dataDir }) => dataDir === marks.dataDir) ??
    (identified.length === 1 ? identified[0] : undefined)
  )
}

/** Asks the etcd at the client URL of `layout`. Returns undefined if it does not respond. */
export async function askAtLayout({ name, cluster, context, layout }: EtcdHost) {
  const etcd = context.cluster(cluster.name, { ...cluster, etcd: { ...cluster.etcd, [name]: layout } })
  const asked = await attempt(() => etcd.endpoint(name).status({ signal: context.signal }))
  return 'value' in asked ? asked.value : undefined
}

/** Says so if the member that responds with this identity runs on another directory than the inventory specifies. */
export async function whyOtherDirectory(target: EtcdHost, identity: Identity | undefined) {
  const { name, layout } = target
  const process = identity && (await findMemberProcess(target, { identities: [identity] }))
  return process && process.dataDir !== layout.dataDir
    ? `etcd on ${name} is running with the data in ${process.dataDir}, not ${layout.dataDir}.`
    : undefined
}

export const isSameIdentity = (one: Identity | undefined, other: Identity | undefined): boolean =>
  one !== undefined && one.memberId === other?.memberId && one.clusterId === other.clusterId

/** Returns the data directories of the other hosts and clusters that may be on the same machine. */
function directoriesOfOthers({ hosts, clusters }: Inventory, { name, cluster }: EtcdHost): readonly string[] {
  const all = Object.values(clusters).flatMap((each) =>
    Object.entries(each.etcd).flatMap(([host, { dataDir }]) =>
      hosts[host]?.address === hosts[name]?.address && (host !== name || each.name !== cluster.name)
        ? dataDir
        : [],
    ),
  )
  return [...new Set(all)]
}
