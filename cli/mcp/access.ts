import type { Archive } from '../../audit/record/archive.ts'
import { visiblePart } from '../../audit/site/site.ts'
import { type ConsoleParts, Forbidden, readAvailability } from '../../console/visit.ts'
import { type ChatTarget, chatTargetOf, whyNotInChat } from '../../dsl/policy/chat-policy.ts'
import { isBuiltIn } from '../../worker/runbooks/runbooks.ts'
import type { Invocation } from '../command.ts'
import { currentUser, keysOf } from '../identity.ts'
import { withRecord } from '../record.ts'
import { installedTrust } from '../trust.ts'
import { canonicalName } from '../../dsl/policy/person.ts'
import { governs } from '../../dsl/policy/policy.ts'
import { policyFor } from '../../dsl/policy/vouched.ts'

/** What an assistant may see during one call. The workers check inspections and plans again. */
export type AssistantAccess = Awaited<ReturnType<typeof readAccess>>

export async function readAccess(invocation: Invocation, files: ConsoleParts['files']) {
  const { environment, flags } = invocation
  const [policy, inventory, programs, catalogue] = await Promise.all([
    files.policy(),
    files.inventory(),
    files.programs(),
    files.actions(),
  ])
  const by = canonicalName(currentUser(environment), policy?.aliases)
  const { key } = keysOf(environment)
  if (governs(policy) && policy.unsigned === 'refuse' && !key)
    throw new Forbidden(
      "The policy requires a key. A person must set QUORATE_KEY in this server's configuration.",
    )
  const rules = governs(policy) ? policyFor(policy, { by, signer: key?.signer }) : undefined
  const whyNot = (ability: 'look' | 'plan', target: ChatTarget) =>
    rules && whyNotInChat(rules, by, ability, target, inventory)
  /** The effects of the steps that run a user's commands or requests. A custom runbook may have any. */
  const commandEffects = (runbook: string): readonly string[] => {
    const program = programs.get(runbook)
    if (!program || !isBuiltIn(runbook)) return ['read']
    return Object.values(program.actions).flatMap(({ name, effect }) =>
      catalogue.get(name)?.typedByStep ? effect : [],
    )
  }
  return {
    by,
    environment,
    inventory,
    programs,
    trust: installedTrust(invocation),
    whyUnavailable: await readAvailability(files, inventory),
    may: (ability: 'look' | 'plan', target: ChatTarget) => whyNot(ability, target) === undefined,
    require(ability: 'look' | 'plan', target: ChatTarget): void {
      const why = whyNot(ability, target)
      if (why !== undefined) throw new Forbidden(why)
    },
    canPlan: (runbook: string) => flags.on('custom-runbooks') || !commandEffects(runbook).includes('read'),
    /** The output of a user's command can contain the values of keys, and can end up in any text of its run. */
    showsText: (runbook = '') => commandEffects(runbook).length === 0,
    showsPlan: (runbook: string) => !commandEffects(runbook).includes('read'),
    withStore: <Answer>(use: (store: Archive) => Promise<Answer>) =>
      withRecord(invocation, async (store) =>
        use(
          await visiblePart(
            store,
            ({ runbook, cluster }) =>
              !whyNot('look', chatTargetOf({ runbook, cluster: cluster || undefined })),
          ),
        ),
      ),
  }
}
