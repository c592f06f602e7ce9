import { listed } from '../util/near.ts'
import { isAmong, isSamePerson, isUnnamed, personOf } from './person.ts'
import { permit, type RuledInventory, type RunTarget } from './permit.ts'
import { governs, type Policy } from './policy.ts'
import type { Requirement } from './rules.ts'
import { type HarmKind, harmKinds, isAtLeast } from '../program/harm.ts'
import { everyStep } from '../program/every-step.ts'
import { runOptionsKey } from '../program/run-options.ts'
import { type Program, isQuestion } from '../program/program.ts'
import { withGroupsFilled } from './vouched.ts'
import { countOf } from '../util/text.ts'

/** Returns one message for each question step in a program that no user would be able to answer. */
export function unanswerable(
  program: Program,
  given: Policy | undefined,
  requester: string,
): readonly string[] {
  const policy = given && withGroupsFilled(given)
  return everyStep(program.steps).flatMap((step) => {
    if (!isQuestion(step)) return []
    const { key, by } = step
    const notRequester =
      step.kind === 'approve' && (step.notRequester === true || policy?.requesterApproves === false)
    // Such a step only asks in place of the policy's own question, so it must not refuse a run that is not asked.
    const isOptional = step.kind === 'approve' && step.whenRequired?.kind === 'literal'
    if (notRequester && !isOptional && isUnnamed(requester)) return [needsName('This run')]
    if (by === undefined) return []
    const unknown = by.filter((role) => !Object.hasOwn(policy?.roles ?? {}, role))
    if (unknown.length > 0) return [unknownRole(key, unknown, policy)]
    const needed = step.kind === 'approve' ? (step.people ?? 1) : 1
    const named = by.flatMap((role) => policy?.roles[role] ?? [])
    const people = new Map(named.map((name) => [personOf(name), name]))
    if (notRequester) people.delete(personOf(requester))
    const able = [...people.values()]
    if (able.length >= needed) return []
    const wanted = `${countOf(needed, 'user')} with the role ${listed(by)}`
    const who = able.length === 0 ? 'nobody' : `only ${listed(able)}`
    const excluded = notRequester ? `, not counting ${requester}, who is starting the run` : ''
    return [`Step "${key}" requires ${wanted}, but ${who} has that role${excluded}. Add users to the role.`]
  })
}

/** True if a program has a step that can have this kind of impact or that requests approval for it. */
export function mayCause({ actions, steps }: Program, harm: HarmKind): boolean {
  const done = Object.values(actions).flatMap(({ effect }): readonly HarmKind[] =>
    effect === 'read' ? [] : [effect === 'disrupt' ? 'disruption' : 'change'],
  )
  const covered = everyStep(steps).flatMap((step) => {
    const kind =
      step.kind === 'approve' && step.covers?.kind === 'map' ? step.covers.entries['kind'] : undefined
    return harmKinds.filter((one) => kind?.kind === 'literal' && kind.value === one)
  })
  return [...done, ...covered].some((kind) => isAtLeast(kind, harm))
}

/** Reports the questions and required approvals of a run for which too few users have permission to decide. */
export function unanswerableByRules(
  given: Policy,
  run: { readonly program: Program; readonly by: string; readonly requirements?: readonly Requirement[] },
  target: RunTarget,
  inventory: RuledInventory,
): readonly string[] {
  const { program, by: requester, requirements = [] } = run
  const policy = withGroupsFilled(given)
  const peopleOf = (roles: readonly string[]) => roles.flatMap((role) => policy.roles[role] ?? [])
  const deciders = (roles: readonly string[]) =>
    peopleOf(roles).filter(
      (person) => !governs(policy) || permit(policy, { person, ability: 'decide', target }, inventory).ok,
    )
  const questions = everyStep(program.steps).flatMap((step) =>
    isQuestion(step) && step.by && deciders(step.by).length === 0
      ? [
          `Step "${step.key}" requires the role ${listed(step.by)}, but no rule under "allow" lets that role decide on this run.`,
        ]
      : [],
  )
  const unmet = requirements.flatMap(({ name, harm, people, roles = policy.decisions.approve }) => {
    // Without roles or rules, anyone can approve.
    if (
      (roles === undefined && !governs(policy)) ||
      !mayCause(program, harm) ||
      deciders(policy.emergency ?? []).length > 0
    )
      return []
    const able = deciders(roles ?? Object.keys(policy.roles)).filter(
      (person) =>
        !isSamePerson(person, requester) &&
        isAmong(person, peopleOf(policy.decisions.approve ?? Object.keys(policy.roles))),
    )
    const count = new Set(able.map(personOf)).size
    return count >= people
      ? []
      : [
          `The rule "${name}" requires ${countOf(people, 'approver')} besides ${requester}, but ${count === 0 ? 'nobody' : `only ${listed([...new Set(able)])}`} can approve this run. Add users to the policy, or specify a role under "emergency".`,
        ]
  })
  return [...questions, ...unmet]
}

export const needsName = (what: string): string =>
  `${what} must be approved by someone other than the requester, but the requester did not give a name. Add "${runOptionsKey}": {"by": "NAME"} to the input.`

function unknownRole(key: string, roles: readonly string[], policy: Policy | undefined): string {
  const needed = `Only the role ${listed(roles)} can answer step "${key}"`
  if (policy === undefined) {
    return `${needed}, but this worker has no policy with that role. Set QUORATE_POLICY to a file that contains \`roles: { ${roles[0] ?? ''}: [NAME] }\` and restart the worker.`
  }
  const known = listed(Object.keys(policy.roles)) || 'no roles'
  return `${needed}, but the worker's policy only defines ${known}. Add the missing role under \`roles\`.`
}
