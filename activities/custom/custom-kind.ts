import { asText } from '../../dsl/expression/expression.ts'
import { type CustomKind, requiredInputs } from '../../dsl/compile/own-kind.ts'
import type { Cluster, Inventory } from '../../dsl/inventory/inventory.ts'
import { type MemberStatus, observedNow } from '../../dsl/inventory/member-status.ts'
import { standingUnder } from '../../dsl/inventory/safety-rule.ts'
import { timeoutsOf } from '../../dsl/inventory/timeouts.ts'
import { recordOf } from '../../dsl/util/json.ts'
import type { Action, ActionContext } from '../engine/action/action.ts'
import { asJson } from '../common/as-json.ts'
import { ActionError, attempt, InputError, RefusedError } from '../common/failure.ts'
import { checkHost, clusterNamed, memberOn } from '../common/look-up.ts'
import { withinTime } from '../common/within-time.ts'
import { checkTwice } from './check-twice.ts'
import { inventoryHash } from './inventory-hash.ts'
import { refusalsOfRecovery, refusalsByRule } from './kind-rules.ts'
import type { ClusterKind, Refusal } from '../engine/action/kind.ts'
import { diagnoseKind, type MemberReport } from './kind-findings.ts'

/** Builds a cluster kind from a user-defined file. The kind's safety rule covers the members in the inventory. */
export function kindFrom(kind: CustomKind, actions: ReadonlyMap<string, Action>): ClusterKind {
  const { title, rule } = kind
  const member = actionNamed(actions, kind.member)
  const spare = kind.spare === undefined ? undefined : actionNamed(actions, kind.spare)
  const reportsOf = (context: ActionContext, cluster: Cluster) =>
    Promise.all(
      Object.entries(cluster.members).map(([name, host]) =>
        reportOf(context, member, name, { cluster: cluster.name, host }),
      ),
    )
  const membersOf: ClusterKind['members'] = async (context, cluster) =>
    (await reportsOf(context, cluster)).map(({ status }) => status)
  return {
    rule,
    diagnose: async (context, cluster) =>
      diagnoseKind(kind, cluster.name, await reportsOf(context, cluster), new Date().toISOString()),
    members: membersOf,
    async guardDisruption(context, disruption) {
      if (!('host' in disruption))
        throw new InputError(`This action only supports etcd, but ${disruption.cluster} runs ${title}.`)
      const { host } = disruption
      const cluster = clusterNamed(context.inventory, disruption.cluster)
      checkHost(cluster, host)
      const place = { cluster: cluster.name, host }
      const shared = whyUsedByOtherCluster(context.inventory, cluster, host)
      if (shared !== undefined)
        throw new RefusedError(`${title} on ${host} was not taken out of service: ${shared}`, {
          guard: 'identity',
        })
      return checkTwice(context, async () => {
        const seen = await membersOf(context, cluster)
        const listed = seen.find((each) => each.host === host)
        // A member that has just joined is still listed as a spare in the inventory.
        const { serves } = listed ?? (await reportOf(context, member, title, place)).status
        const matters = listed ? serves !== 'no' : serves === 'yes'
        return {
          what: `${listed?.name ?? title} on ${host} was not taken out of service`,
          members: seen,
          refusals: [
            ...refusalsByRule(rule, seen, host),
            ...(matters && spare ? await ownWord(context, spare, place, serves) : []),
          ],
        }
      })
    },
    guardDataCopy: async () => [],
    guardQuorumLost: (context, name) =>
      checkTwice(context, async () => {
        const seen = await membersOf(context, clusterNamed(context.inventory, name))
        const well = seen.filter(({ healthy }) => healthy).map((one) => one.name)
        if (standingUnder(rule, seen).margin >= 0)
          throw new RefusedError(
            `${name} has not lost quorum: ${well.join(', ')} ${well.length === 1 ? 'is' : 'are'} healthy. Nothing was changed.`,
            { guard: 'living', sight: observedNow(seen) },
          )
        return {
          what: `Could not determine whether ${name} has lost quorum`,
          members: seen,
          refusals: refusalsOfRecovery(rule, seen),
        }
      }),
    async snapshot(context, cluster) {
      const seen = await membersOf(context, cluster)
      return {
        model: {
          ...(rule !== 'majority' && { needs: standingUnder(rule, seen).needs }),
          leader: seen.find(({ isLeader }) => isLeader)?.name ?? '',
          members: seen.map(({ name, host, version, healthy }) => ({
            name,
            id: name,
            host,
            learner: false,
            version,
            up: healthy,
          })),
        },
        fingerprint: {
          clusterId: cluster.name,
          members: seen.map(({ name, host, reachable, version }) => ({
            name,
            id: name,
            host,
            peerUrls: [],
            learner: false,
            answers: reachable,
            version,
          })),
          alarms: [],
          downgradeTo: '',
          inventory: inventoryHash(cluster),
        },
      }
    },
  }
}

function actionNamed(actions: ReadonlyMap<string, Action>, name: string): Action {
  const action = actions.get(name)
  if (action === undefined) throw new InputError(`Unknown action ${name}.`)
  return action
}

/**
 * Returns a reason not to disrupt a spare host that runs a member of another cluster, or `undefined` if the host runs
 * no such member.
 */
export function whyUsedByOtherCluster(
  { clusters }: Pick<Inventory, 'clusters'>,
  cluster: Cluster,
  host: string,
): string | undefined {
  if (memberOn(cluster, host) !== undefined) return undefined
  const other = Object.values(clusters).find(
    (each) => each.kind === cluster.kind && memberOn(each, host) !== undefined,
  )
  return (
    other &&
    `it is member ${memberOn(other, host)} of cluster ${other.name}. Specify that cluster in the run.`
  )
}

async function ownWord(
  context: ActionContext,
  spare: Action,
  place: Place,
  serves: MemberStatus['serves'],
): Promise<readonly Refusal[]> {
  const asked = await attempt(() => ask(context, spare, place))
  const answer = 'value' in asked ? recordOf(asked.value) : { why: `${spare.name} failed: ${asked.why}` }
  if (answer['spare'] === true) return []
  const why =
    asText(asJson(answer['why'])) ||
    `${spare.name} reports that the cluster cannot tolerate losing this member.`
  const hint =
    serves === 'unknown' ? ' This check is skipped only for a member that reports "down: true".' : ''
  return [{ guard: 'quorum', why: `${why}${hint}` }]
}

async function reportOf(
  context: ActionContext,
  action: Action,
  name: string,
  place: Place,
): Promise<MemberReport> {
  const { host } = place
  const blank = { name, host, isLearner: false, lag: 0, healthy: false, isLeader: false, version: '' }
  try {
    const { healthy, down, why, leader, version, finding } = recordOf(await ask(context, action, place))
    const code = typeof finding === 'string' ? finding : ''
    const message = `${name} on ${host}: ${asText(asJson(why ?? '')) || code || 'it is not healthy'}`
    const status: MemberStatus = {
      ...blank,
      reachable: true,
      serves: healthy === true ? 'yes' : down === true ? 'no' : 'unknown',
      healthy: healthy === true,
      why: healthy === true ? '' : message,
      isLeader: leader === true,
      version: asText(asJson(version ?? '')),
    }
    return { status, code, message }
  } catch (error) {
    if (!(error instanceof Error) || context.signal.aborted) throw error
    const why = `Could not query ${name} on ${host}: ${error.message}`
    return { status: { ...blank, reachable: false, serves: 'unknown', why }, code: '', message: why }
  }
}

type Place = { readonly cluster: string; readonly host: string }

function ask(context: ActionContext, action: Action, place: Place): Promise<unknown> {
  const timeoutMs = timeoutsOf(context.inventory.clusters[place.cluster]).ownKind
  const input = requiredInputs(action).includes('cluster') ? place : { host: place.host }
  return withinTime(
    { ms: timeoutMs, signal: context.signal },
    (signal) => action.prepare(input).run({ ...context, timeoutMs, signal }),
    () => new ActionError(`${action.name} did not respond within ${timeoutMs / 1000} s.`),
  )
}
