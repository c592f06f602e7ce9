import { z } from 'zod'
import { defineAction } from '../../../engine/action/action.ts'
import { sweep } from '../../access/client/sweep.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { examineQuorum, quorumLost, twiceIfUnknown } from '../../quorum/guards/quorum-lost.ts'
import { quorumFields } from '../survey/survey-view.ts'

export const quorumCheck = defineAction({
  name: 'etcd.quorum.check',
  title: 'check whether quorum is lost',
  doc: 'Checks whether each member has a leader and serves a linearizable read. Quorum is lost only if every member fails this check. A member that does not respond to the worker may still be serving clients, so it is also checked from its own host. If that is not possible, the member is checked from all other hosts.',
  effect: 'read',
  needs: ['api', 'host'],
  recovery: 'check',
  subject: ['cluster'],
  input: z.strictObject({ cluster: z.string().describe('The cluster') }),
  output: z.strictObject({
    ...quorumFields,
    unseen: z.array(z.string()).describe('Hosts of members whose state could not be determined'),
    answering: z.array(z.string()).describe('Hosts whose member responds, with or without a leader'),
    silent: z.array(z.string()).describe('Hosts whose member does not respond'),
  }),
  example: { cluster: 'demo' },
  run: async ({ cluster: name }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const seats = await sweep(cluster, context.cluster(name), {}, { signal: context.signal })
    const examine = (first: boolean) => examineQuorum(context, cluster, first ? seats : undefined)
    const { lost: verdict, why, recoverable, unseen } = await twiceIfUnknown(context, examine)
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
  return `${quorumLost}${leaderless} Not responding: ${silent.join(', ') || 'none'}.`
}
