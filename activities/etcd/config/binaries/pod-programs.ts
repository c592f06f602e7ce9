import type { Cluster, Inventory } from '../../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import { ActionError } from '../../../common/failure.ts'
import type { CommandSent } from '../../../host/ssh/hosts.ts'
import { whyFailed } from '../../../host/ssh/remote-host.ts'
import { serviceManager } from '../../access/managers/manager.ts'
import { keepCachedBinaries } from './cached-binaries.ts'
import { findPresentImage } from './pod-image.ts'
import { findProgramSource } from './can-stage.ts'
import { stageOn } from './stage.ts'
import { type EtcdHost, etcdHost } from '../../access/host/etcd-host.ts'
import { durableFunctions } from '../../../host/files/shell-functions.ts'
import type { ObserverAt } from '../../../engine/action/environment.ts'

/**
 * Installs the etcd binaries on static pod hosts on demand, because these hosts only have etcd inside a container.
 * Likewise copies those of a work host out of the cache.
 *
 * Returns a function that creates a command observer. Before the first command that needs the binaries, the observer
 * installs them in the work directory and links `binDir` to the version that `findPresentImage` returns.
 *
 * `bare` is a context whose hosts do not use this observer. `at` overrides the host's address in the inventory.
 */
export function withEtcdBinaries(bare: ActionContext, observer: ObserverAt): ObserverAt {
  const brought = new Map<string, Promise<void>>()
  return (at) => async (sent) => {
    const cluster = clusterNeeding(bare.inventory, sent)
    if (cluster !== undefined) {
      const host: ActionContext['host'] = (name) => bare.host(name, name === sent.host ? at : undefined)
      const bringing =
        brought.get(sent.host) ??
        inTurn(sent.host, () => bring(etcdHost({ cluster, host: sent.host }, { ...bare, host })))
      brought.set(sent.host, bringing)
      await bringing
    }
    return (await observer(at)?.(sent)) ?? (async () => undefined)
  }
}

/** Returns the cluster whose binaries a command refers to, if they need to be installed first. */
function clusterNeeding({ clusters }: Inventory, { host, argv }: CommandSent): Cluster | undefined {
  return Object.values(clusters).find(({ etcd }) => {
    const layout = Object.hasOwn(etcd, host) ? etcd[host] : undefined
    if (layout === undefined) return false
    if (layout.cachedBinDir === undefined && !serviceManager(layout.service).needsProgramsBrought)
      return false
    return argv.some((word) => word === layout.binDir || word.startsWith(`${layout.binDir}/`))
  })
}

/** Serializes installation per host, because several steps of a run can use a host concurrently. */
const turns = new Map<string, Promise<void>>()

function inTurn(host: string, work: () => Promise<void>): Promise<void> {
  const turn = (turns.get(host) ?? Promise.resolve()).catch(() => undefined).then(work)
  turns.set(host, turn)
  return turn
}

async function bring(host: EtcdHost): Promise<void> {
  const { name, remote, layout } = host
  if (layout.cachedBinDir !== undefined) return keepCachedBinaries(layout)
  const { binDir, versionsDir = '' } = layout
  const { image, version, link } = await findPresentImage(host)
  const directory = `${versionsDir}/${version}`
  if (link === directory) return
  await stageOn({ ...host, version, image, source: await findProgramSource(host.cluster, version) })
  const argv = ['sh', '-c', linkScript, 'link', directory, binDir]
  const linked = await remote.exec({ argv, privileged: true })
  if (linked.code !== 0)
    throw new ActionError(`Could not link ${binDir} to ${directory} on ${name}: ${whyFailed(linked)}.`)
}

/** Arguments: the version's directory, binDir. */
const linkScript = String.raw`${durableFunctions}
rm -f "$2.new" && ln -s "$1" "$2.new" && mv -fT "$2.new" "$2" && flush_entry "$2"
`
