import { z } from 'zod'
import { defineAction } from '../../engine/action/action.ts'
import { sweep } from '../client/sweep.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { examineQuorum, quorumLost, twiceIfUnknown } from '../guard/quorum-lost.ts'
import { yesNoUnknown } from '../inspect/inspection.ts'
import { lost } from './survey-view.ts'

export const quorumCheck = defineAction({
  name: 'etcd.quorum.check',
  title: 'see whether the quorum is lost',
  doc: 'Asks each member whether it has a leader and serves a read through the quorum. The quorum is lost only if no member does. A member that does not answer the worker may still serve clients, so it is also examined from its own host, or else from all others.',
  effect: 'read',
  subject: ['cluster'],
  input: z.strictObject({ cluster: z.string().describe('The cluster') }),
  output: z.strictObject({
    lost,
    verdict: yesNoUnknown.describe(
      'Whether the quorum is lost. `lost` is also true if this is unknown only because of hosts that nobody hears from',
    ),
    unseen: z.array(z.string()).describe('Hosts of members whose state nobody could find out'),
    why: z.string().describe('The reason, as a sentence'),
    answering: z.array(z.string()).describe('Hosts whose member answers, with or without a leader'),
    silent: z.array(z.string()).describe('Hosts whose member does not answer'),
  }),
  example: { cluster: 'demo' },
  // Tests of runbooks may leave these outputs out.
  complete: (given) => ({ verdict: given['lost'] === true ? 'yes' : 'no', unseen: [], ...given }),
  run: async ({ cluster: name }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const seats = await sweep(cluster, context.cluster(name), {}, { signal: context.signal })
    const {
      lost: verdict,
      why,
      recoverable,
      unseen,
    } = await twiceIfUnknown(context, (first) => examineQuorum(context, cluster, first ? seats : undefined))
    const answering = seats.filter(({ status }) => status !== undefined).map(({ host }) => host)
    const silent = seats.filter(({ status }) => status === undefined).map(({ host }) => host)
    return {
      lost: recoverable,
      verdict,
      why: verdict === 'yes' ? whyLost(answering, silent) : why,
      unseen: [...unseen],
      answering,
      silent,
    }
  },
})

function whyLost(answering: readonly string[], silent: readonly string[]): string {
  const leaderless = answering.length === 0 ? '' : ` Without a leader: ${answering.join(', ')}.`
  return `${quorumLost}${leaderless} Without an answer: ${silent.join(', ') || 'none'}.`
}
