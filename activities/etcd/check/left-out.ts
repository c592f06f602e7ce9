import { z } from 'zod'
import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import { type ActionContext, defineAction } from '../../engine/action/action.ts'
import { inspectAsItIs } from '../inspect/as-it-is.ts'
import { formerIdsOn, findOccupant, whyForeign } from '../guard/occupant.ts'
import type { Inspection } from '../inspect/inspection.ts'
import { ifAsked, whyNoAnswer } from '../inspect/reached-by.ts'
import { RefusedError } from '../../common/failure.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { findReturnedWrites } from './returned-writes.ts'

export const inventoryLeftOut = defineAction({
  name: 'inventory.leftOut',
  title: 'see which hosts that were left out are back',
  doc: 'Checks every host under leftOut in the inventory. Such a host did not answer, and the cluster continued without it. Reports the hosts that answer over SSH again, and those that have etcd or data of another cluster by now. Changes nothing.',
  effect: 'read',
  subject: ['cluster'],
  input: z.strictObject({ cluster: z.string().describe('The cluster') }),
  output: z.strictObject({
    back: z
      .array(z.string())
      .describe('Hosts that answer again and have nothing of another cluster: fence them'),
    foreign: z
      .array(z.string())
      .describe('Why a person must check a host before it is fenced, one sentence each'),
    away: z.array(z.string()).describe('Hosts that still do not answer'),
    written: z
      .array(z.string())
      .describe('What hosts that are back have accepted as a quorum of their own, as sentences'),
  }),
  example: { cluster: 'demo' },
  complete: (given) => ({ written: [], ...given }),
  timeoutMs: 30 * 60_000,
  run: async ({ cluster }, context) => {
    const source = clusterNamed(context.inventory, cluster)
    const { leftOut = [] } = source
    if (leftOut.length === 0) return { back: [], foreign: [], away: [], written: [] }
    const seen = await inspectAsItIs(context, cluster)
    const looks = await Promise.all(leftOut.map((host) => lookAt(context, { source, seen, host })))
    const hosts = (state: Look['state']) =>
      looks.filter((look) => look.state === state).map(({ host }) => host)
    return {
      back: hosts('back'),
      foreign: looks.flatMap(({ why }) => why ?? []),
      away: hosts('away'),
      written: await findReturnedWrites(context, cluster, hosts('back')),
    }
  },
})

interface Look {
  readonly host: string
  readonly state: 'back' | 'away' | 'foreign'
  /** The reason why a person must check a `foreign` host. */
  readonly why?: string
}

async function lookAt(
  context: ActionContext,
  asked: { readonly source: Cluster; readonly seen: Inspection; readonly host: string },
): Promise<Look> {
  const { source, seen, host } = asked
  const { name } = source
  try {
    // Only SSH decides this. An old member without a quorum accepts connections and answers nothing.
    if (!(await ifAsked(context, host, () => context.host(host).exec({ reads: true, argv: ['true'] }))))
      return { host, state: 'away' }
    const occupant = await findOccupant(context, name, host)
    const why = whyForeign(seen, name, occupant, formerIdsOn(source, host))
    if (why === undefined) return { host, state: 'back' }
    const advice = `If that is ${name} from before a restore, add its ID to formerIds in the inventory. If ${host} now serves another cluster, remove it from leftOut.`
    return { host, state: 'foreign', why: `On ${host} ${why} ${advice}` }
  } catch (error) {
    if (!(error instanceof RefusedError))
      return {
        host,
        state: 'foreign',
        why: `${host} is back, but could not be examined: ${whyNoAnswer(error)}.`,
      }
    // The kubelet runs etcd on this host.
    const advice = `Move that file out of the directory, so that the kubelet stops etcd. Then remove ${host} from leftOut.`
    return { host, state: 'foreign', why: `${error.message} ${advice}` }
  }
}
