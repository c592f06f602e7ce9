import { dirname, join } from 'node:path'
import { unrecorded } from '../../activities/engine/action/record.ts'
import { createEnvironment } from '../../activities/environment.ts'
import type { FoundInventory } from '../../activities/etcd/diagnosis/discover/found-inventory.ts'
import { inspectCluster } from '../../activities/etcd/quorum/status/inspect.ts'
import { copyBinaries } from '../../activities/etcd/config/binaries/cached-binaries.ts'
import { readEtcdProgram } from '../../activities/etcd/config/binaries/programs.ts'
import { keptBinDir } from '../../dsl/etcd/layout.ts'
import { managerNames } from '../../dsl/etcd/managers.ts'
import { withValue } from '../../dsl/inventory/cluster-facts.ts'
import { withContent } from '../../dsl/inventory/inventory-content.ts'
import { closeAfter } from '../../dsl/util/attempt.ts'
import { defined, mapValues, own } from '../../dsl/util/json.ts'
import { messageOf } from '../../dsl/util/text.ts'
import { createBinaryFinder, etcdFits } from '../../lab/programs/binaries.ts'
import { loadInventory } from '../../worker/inventory/inventory.ts'
import { type Invocation, unknownName } from '../command.ts'
import { homeDirectory } from '../home.ts'
import { type PresentInventory, readPresentInventory, writeInventory } from './discovered-inventory.ts'

/** Gives each managed cluster a work host. By default, that is the worker's own machine. */
export function withWorkHost(
  found: FoundInventory,
  { inventory }: PresentInventory,
  { flags, environment }: Invocation,
): FoundInventory {
  const [by, given] = [flags.text('managed-by'), flags.text('work-host')]
  const names = Object.keys({ ...inventory.hosts, ...found.hosts })
  if (by !== undefined && !managerNames.some((name) => name === by))
    throw unknownName('managing program', by, managerNames)
  if (given !== undefined && !names.includes(given)) throw unknownName('host', given, names)
  const local =
    Object.values(inventory.hosts).find(({ ssh }) => ssh.without === 'local')?.name ??
    (names.includes('worker') ? 'quorate-worker' : 'worker')
  const clusters = mapValues(found.clusters, (cluster, name) => {
    const workHost = given ?? own(inventory.clusters, name)?.managed?.workHost ?? local
    return cluster.managed || by
      ? { ...cluster, managed: { ...cluster.managed, ...defined({ by }), workHost } }
      : cluster
  })
  if (!Object.values(clusters).some(({ managed }) => managed?.['workHost'] === local))
    return { ...found, clusters }
  const host = {
    address: 'localhost',
    ssh: { transport: 'local' },
    workDir: join(homeDirectory(environment), 'work'),
  }
  return { clusters, hosts: { ...found.hosts, [local]: host } }
}

/** If this machine is a cluster's work host, puts the binaries of its version in the work directory, and sets `binDir`. */
export async function provideBinaries(
  file: string,
  name: string,
  say: (line: string) => void,
): Promise<void> {
  const inventory = await loadInventory(file)
  const cluster = inventory.clusters[name]
  const host = cluster?.managed?.workHost ?? ''
  if (!cluster || inventory.hosts[host]?.ssh.without !== 'local') return
  const environment = createEnvironment({ loadInventory: async () => inventory, record: unrecorded })
  await closeAfter(environment, async () => {
    const { version } = await inspectCluster(cluster, environment.etcd.cluster(cluster), { hash: false })
    const minor = (['3.4', '3.5', '3.6', '3.7'] as const).find((one) => version.startsWith(`${one}.`))
    const remote = environment.hosts(inventory).host(host)
    const layout = cluster.etcd[host]
    const there = await readEtcdProgram(remote, layout?.binDir ?? '')
    if (!minor || (etcdFits(there?.version ?? '', minor) && layout?.cachedBinDir === undefined)) return
    const found = await createBinaryFinder({ onProgress: say }).etcd(minor)
    // The cache may be cleared, and a package may replace the binaries on the PATH with another version.
    const binDir = keptBinDir(remote.workDir, found.version)
    copyBinaries(dirname(found.etcd), binDir)
    const present = await readPresentInventory(file)
    const edited = withContent(
      present.text ?? '',
      withValue(present.content, ['clusters', name, 'etcd', 'binDir'], binDir),
    )
    if ('text' in edited) await writeInventory(present, edited.text)
    say(
      `${name}: etcd.binDir ${'text' in edited ? 'is now' : 'must be set to'} ${binDir}, which has etcd ${minor}.`,
    )
  }).catch((error: unknown) => say(`${name}: could not provide the etcd binaries. ${messageOf(error)}`))
}
