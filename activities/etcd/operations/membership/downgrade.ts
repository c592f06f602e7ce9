import { setTimeout as sleep } from 'node:timers/promises'
import { z } from 'zod'
import { timeoutsOf } from '../../../../dsl/inventory/timeouts.ts'
import { type ActionContext, defineAction } from '../../../engine/action/action.ts'
import { checkAsPrecondition } from '../../../common/answer-of.ts'
import { RefusedError, UnknownOutcomeError } from '../../../common/failure.ts'
import { type EtcdError, etcdErrorOf } from '../../access/client/errors.ts'
import { settleMs } from '../../quorum/guards/member-change.ts'
import { minorOf } from '../../access/client/versions.ts'
import { inspectMembers } from '../upgrade/members-now.ts'

const input = z.strictObject({
  cluster: z.string().describe('The cluster'),
  action: z.enum(['validate', 'enable', 'cancel']).describe('The operation to perform'),
  version: z
    .string()
    .regex(/^(3\.\d+(\.\d+)?)?$/)
    .default('')
    .describe('The target version, such as 3.5.35. Only the minor version is used. Not needed for cancel'),
})
type Input = z.output<typeof input>

export const downgrade = defineAction({
  name: 'etcd.downgrade',
  title: 'prepare the cluster for a downgrade',
  doc: "Prepares a downgrade by one minor version (enable), cancels it (cancel), or checks that etcd would allow it (validate). After enable, every member converts its data to the lower version within seconds. Wait for each member's storageVersion to change before you replace its binary. If a request times out, the action queries the members for the result. Does nothing if the downgrade is already enabled or cancelled.",
  effect: 'change',
  needs: ['api', 'process'],
  subject: ['action', 'cluster'],
  input,
  output: z.strictObject({
    downgradeTo: z
      .string()
      .describe('The target version of the enabled downgrade, such as 3.5.0; "" if there is none'),
    changed: z.boolean().describe('True if this step changed the downgrade state'),
  }),
  example: { cluster: 'demo', action: 'enable', version: '3.5.35' },
  preconditions: [
    {
      name: 'downgrade-possible',
      requires:
        'A version is specified, a member running 3.6 or later is reachable, and no downgrade to another version is enabled.',
      inputs: ['cluster', 'action', 'version'],
      onAnyHost: true,
      establishedBy: ['etcd.downgrade', 'service.start', 'service.startTogether', 'service.restart'],
      check: (asked, context) => checkAsPrecondition(() => plannedDowngrade(asked, context)),
    },
  ],
  run: async (asked, context) => {
    const { action } = asked
    const { endpoint, downgradeTo: before, target } = await plannedDowngrade(asked, context)
    // Longer than etcd's own timeout for this call, so that etcd's error arrives first.
    const timeoutMs = timeoutsOf(context.inventory.clusters[asked.cluster]).agreement
    const options = { timeoutMs, signal: context.signal }
    if (action === 'validate' && before !== target) await endpoint.downgrade(action, target, options)
    if (action === 'validate' || before === target) return { downgradeTo: before, changed: false }
    const failure = await etcdErrorOf(endpoint.downgrade(action, target, options))
    if (failure && !failure.ambiguous && !isDone(failure, action)) throw failure
    if (failure) await settle(context, asked, target, failure)
    return { downgradeTo: target, changed: true }
  },
})

const refusal = (why: string) => new RefusedError(why, { precondition: 'downgrade-possible' })

async function plannedDowngrade({ cluster, action, version }: Input, context: ActionContext) {
  if (action !== 'cancel' && version === '') throw refusal(`The "${action}" action requires a version.`)
  const target = action === 'cancel' ? '' : `3.${minorOf(`${version}.0`)}.0`
  const current = await currentDowngrade(context, cluster)
  const { downgradeTo } = current
  if (action === 'enable' && downgradeTo !== '' && downgradeTo !== target)
    throw refusal(
      `A downgrade of ${cluster} to ${downgradeTo} is already enabled. Finish or cancel it first.`,
    )
  return { ...current, target }
}

/**
 * Finds a member running 3.6 or later, preferably the leader, and the target version of any enabled downgrade. A 3.5
 * member accepts a downgrade request but never responds, and does not report downgrades (observed with 3.5.35 in a
 * 3.6.16 cluster).
 */
async function currentDowngrade(context: ActionContext, name: string) {
  const seen = await inspectMembers(context, name)
  const able = seen.members
    .filter((member) => member.reachable && !member.isLearner && minorOf(member.version) >= 6)
    .toSorted((a, b) => Number(b.isLeader) - Number(a.isLeader))
  const [first] = able
  if (!first) {
    throw refusal(
      `No reachable member of ${name} runs 3.6 or later, and earlier versions do not report downgrades. ${seen.problems.join(' ')}`.trim(),
    )
  }
  return {
    endpoint: context.cluster(name).endpoint(first.host),
    downgradeTo: able.find((member) => member.downgradeTo !== '')?.downgradeTo ?? '',
  }
}

function isDone({ words }: EtcdError, action: Input['action']): boolean {
  return words.includes(action === 'cancel' ? 'no inflight downgrade' : 'downgrade job in progress')
}

/** Checks the outcome of a request that got no response. */
async function settle(context: ActionContext, { cluster, action }: Input, target: string, cause: EtcdError) {
  await sleep(settleMs, undefined, { signal: context.signal })
  const { downgradeTo } = await currentDowngrade(context, cluster)
  if (downgradeTo === target) return
  const now = downgradeTo === '' ? 'no downgrade is enabled' : `a downgrade to ${downgradeTo} is enabled`
  throw new UnknownOutcomeError(
    `The request to ${action} the downgrade of ${cluster} got no response (${cause.words}), and currently ${now}. etcd may still apply the request. Retry to check again.`,
    { cause },
  )
}
