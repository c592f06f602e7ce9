import { z } from 'zod'
import { type ActionContext, defineAction } from '../../../engine/action/action.ts'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { isFenceRemoved, readFence } from '../../access/managers/fence-note.ts'
import { readServiceState } from '../../access/managers/manager.ts'
import { inspectCurrentMembers } from '../../quorum/status/as-it-is.ts'
import { formerIdsOn, findOccupant, whyForeign } from '../../quorum/guards/occupant.ts'
import type { Inspection } from '../../quorum/status/inspection.ts'
import { queryIfReachable, whyNoAnswer } from '../../quorum/status/reached-by.ts'
import { RefusedError } from '../../../common/failure.ts'
import { clusterNamed, memberOn } from '../../../common/look-up.ts'
import { findFencedWrites, findReturnedWrites } from './returned-writes.ts'
import { type EtcdHost, etcdHost } from '../../access/host/etcd-host.ts'

export const inventoryLeftOut = defineAction({
  name: 'inventory.leftOut',
  title: 'check which left-out hosts are back',
  doc: 'Checks every host listed under leftOut in the inventory. These hosts were left out of the cluster because they were unreachable. Reports which hosts are reachable over SSH again, and which now run etcd or hold data for a different cluster. Also reports other hosts whose fence is damaged. Makes no changes.',
  effect: 'read',
  needs: ['api', 'host'],
  subject: ['cluster'],
  input: z.strictObject({ cluster: z.string().describe('The cluster') }),
  output: z.strictObject({
    back: z
      .array(z.string())
      .describe(
        'Hosts that are reachable again and hold nothing from another cluster. These hosts should be fenced',
      ),
    foreign: z.array(z.string()).describe('Reasons why an operator must check a host before it is fenced'),
    away: z.array(z.string()).describe('Hosts that are still unreachable'),
    damagedFences: z
      .array(z.string())
      .describe('Other reachable hosts whose fence blocks nothing, unless their member is running'),
    uncheckedFences: z.array(z.string()).describe('Other hosts whose fence could not be read'),
    written: z
      .array(z.string())
      .describe('Messages about writes that returned hosts accepted after forming their own quorum'),
  }),
  example: { cluster: 'demo' },
  timeoutMs: 30 * 60_000,
  run: async ({ cluster }, context) => {
    const { leftOut = [] } = clusterNamed(context.inventory, cluster)
    const fences = checkFences(clusterNamed(context.inventory, cluster), context)
    if (leftOut.length === 0) return { back: [], foreign: [], away: [], written: [], ...(await fences) }
    const seen = await inspectCurrentMembers(context, cluster)
    const looks = await Promise.all(leftOut.map((host) => lookAt(etcdHost({ cluster, host }, context), seen)))
    const hosts = (state: Look['state']) =>
      looks.filter((look) => look.state === state).map(({ host }) => host)
    return {
      back: hosts('back'),
      foreign: looks.flatMap(({ why }) => why ?? []),
      away: hosts('away'),
      ...(await fences),
      written: [
        ...(await findReturnedWrites(context, cluster, hosts('back'))),
        ...(
          await Promise.all(
            hosts('back').map((host) => findFencedWrites(etcdHost({ cluster, host }, context))),
          )
        ).flat(),
      ],
    }
  },
})

async function checkFences(cluster: Cluster, context: ActionContext) {
  const isDamaged = async (host: string): Promise<boolean> => {
    const { remote, layout } = etcdHost({ cluster, host }, context)
    const [fence, isSpare] = [await readFence(remote, layout), memberOn(cluster, host) === undefined]
    if (isSpare && isFenceRemoved(fence)) return (await readServiceState(remote, layout)) !== 'running'
    if (fence.state !== 'damaged') return false
    return isSpare || (await readServiceState(remote, layout)) !== 'running'
  }
  const hosts = [...Object.values(cluster.members), ...cluster.spares]
  const answers = await Promise.allSettled(hosts.map(isDamaged))
  return {
    damagedFences: hosts.filter((_, at) => answers[at]?.status === 'fulfilled' && answers[at].value),
    uncheckedFences: hosts.filter((_, at) => answers[at]?.status === 'rejected'),
  }
}

interface Look {
  readonly host: string
  readonly state: 'back' | 'away' | 'foreign'
  /** Why an operator must check a `foreign` host. */
  readonly why?: string
}

async function lookAt(target: EtcdHost, seen: Inspection): Promise<Look> {
  const { name: host, remote, cluster, context } = target
  const { name } = cluster
  const foreign = (why: string): Look => ({ host, state: 'foreign', why })
  const logIn = () => remote.exec({ reads: true, argv: ['true'] })
  try {
    // Rely on SSH only: an old member without quorum accepts connections but never responds.
    if (!(await queryIfReachable(context, host, logIn))) return { host, state: 'away' }
    const why = whyForeign(seen, name, await findOccupant(target), formerIdsOn(cluster, host))
    if (why === undefined) return { host, state: 'back' }
    const advice = `If that is ${name} from before a restore, add its ID to formerIds in the inventory. If ${host} now serves another cluster, remove it from leftOut.`
    return foreign(`On ${host} ${why} ${advice}`)
  } catch (error) {
    if (!(error instanceof RefusedError))
      return foreign(`${host} is back but could not be inspected: ${whyNoAnswer(error)}.`)
    // The kubelet runs etcd on this host.
    const advice = `Move that file out of the directory so that the kubelet stops etcd, then remove ${host} from leftOut.`
    return foreign(`${error.message} ${advice}`)
  }
}
