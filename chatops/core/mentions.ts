import type { RunSnapshot } from '../../client/run.ts'
import { abilitiesFor, clusterToAllow, whyNotInChat } from '../../dsl/policy/chat-policy.ts'
import { mayDecide } from '../../dsl/policy/deciders.ts'
import type { GatewayParts } from './gateway-parts.ts'

const MOST_MENTIONS = 20

/** The enrolled accounts that may decide on a run's cluster. While it waits, those that may give its first answer. */
export async function findDeciders(
  { store, files, platform }: GatewayParts,
  run: RunSnapshot,
): Promise<readonly string[]> {
  const { status, open } = run
  const cluster = clusterToAllow(run)
  // A broken policy must not keep a question from being shown.
  const policy = await files.policy().catch(() => undefined)
  const { offers: [first] = [], deciders = {} } = (open ? status?.view.waiting : undefined) ?? {}
  const prefix = `${platform.name}:`
  return store.people
    .all()
    .filter(
      ({ account, operator }) =>
        account.startsWith(prefix) &&
        abilitiesFor(run.runbook, first).every(
          (ability) => whyNotInChat(policy, operator, ability, cluster) === undefined,
        ),
    )
    .filter(({ operator }) => mayDecide(operator, first && deciders[first]))
    .map(({ account }) => account.slice(prefix.length))
    .slice(0, MOST_MENTIONS)
}
