import type { RunSnapshot } from '../../client/run.ts'
import { abilitiesFor, chatTargetOf } from '../../dsl/policy/chat-policy.ts'
import { mayDecide } from '../../dsl/policy/deciders.ts'
import { readPermissions } from './caller.ts'
import type { GatewayParts } from './gateway-parts.ts'

const MOST_MENTIONS = 20

/**
 * Finds the enrolled accounts that can make decisions on a run's cluster. If the run is waiting, they must be allowed
 * to choose its first option.
 */
export async function findDeciders(
  { store, files, platform }: GatewayParts,
  run: RunSnapshot,
): Promise<readonly string[]> {
  const { status, open } = run
  // A broken policy must not prevent a question from being shown.
  const whyNot = await readPermissions({ files }).catch(() => undefined)
  if (whyNot === undefined) return []
  const { offers: [first] = [], deciders = {}, approval } = (open ? status?.view.waiting : undefined) ?? {}
  const prefix = `${platform.name}:`
  return store.people
    .all()
    .filter(
      ({ account, operator }) =>
        account.startsWith(prefix) &&
        abilitiesFor(run.runbook, first, approval?.request).every(
          (ability) => whyNot(operator, ability, chatTargetOf(run)) === undefined,
        ),
    )
    .filter(({ operator }) => mayDecide(operator, first && deciders[first]))
    .map(({ account }) => account.slice(prefix.length))
    .slice(0, MOST_MENTIONS)
}
