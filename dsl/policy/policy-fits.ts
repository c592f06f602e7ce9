import { listed } from '../util/near.ts'
import { isAmong, isSamePerson, isUnnamed, personOf } from './person.ts'
import { permit, type RuledInventory, type RunTarget } from './permit.ts'
import { governs, type Policy } from './policy.ts'
import type { Requirement } from './rules.ts'
import { type HarmKind, harmKinds, isAtLeast } from '../program/harm.ts'
import { everyStep } from '../program/every-step.ts'
import { runOptionsKey } from '../program/run-options.ts'
import type { Program } from '../program/program.ts'
import { isQuestion } from '../program/program.ts'
import { withGroupsFilled } from './vouched.ts'

/** Explains, one sentence for each step, which questions of a program nobody could answer. */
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
    if (notRequester && isUnnamed(requester)) return [needsName('This run')]
    if (by === undefined) return []
    const unknown = by.filter((role) => !Object.hasOwn(policy?.roles ?? {}, role))
    if (unknown.length > 0) return [unknownRole(key, unknown, policy)]
    const needed = step.kind === 'approve' ? (step.people ?? 1) : 1
    const named = by.flatMap((role) => policy?.roles[role] ?? [])
    const people = new Map(named.map((name) => [personOf(name), name]))
    if (notRequester) people.delete(personOf(requester))
    const able = [...people.values()]
    if (able.length >= needed) return []
    const wanted = `${needed} ${needed === 1 ? 'person' : 'people'} with the role ${listed(by)}`
    const who = able.length === 0 ? 'nobody' : `only ${listed(able)}`
    const excluded = notRequester ? `, not counting ${requester}, who starts the run` : ''
    return [`Step "${key}" needs ${wanted}, but ${who} has it${excluded}. Add people to the role.`]
  })
}

/** True if a program has a step that may do this harm, or that asks for its approval. */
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

/** Explains which questions and requirements of a run too few people have the permission to answer. */
export function unanswerableByRules(
  given: Policy,
  {
    program,
    by: requester,
    requirements = [],
  }: { readonly program: Program; readonly by: string; readonly requirements?: readonly Requirement[] },
  target: RunTarget,
  inventory: RuledInventory,
): readonly string[] {
  const policy = withGroupsFilled(given)
  const peopleOf = (roles: readonly string[]) => roles.flatMap((role) => policy.roles[role] ?? [])
  const deciders = (roles: readonly string[]) =>
    peopleOf(roles).filter(
      (person) => !governs(policy) || permit(policy, { person, ability: 'decide', target }, inventory).ok,
    )
  const questions = everyStep(program.steps).flatMap((step) =>
    isQuestion(step) && step.by && deciders(step.by).length === 0
      ? [
          `Step "${step.key}" needs the role ${listed(step.by)}, but no rule under "allow" lets that role decide on this run.`,
        ]
      : [],
  )
  const unmet = requirements.flatMap(({ name, harm, people, roles = policy.decisions.approve }) => {
    // Without roles and rules, anybody may approve.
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
          `The rule "${name}" requires ${people} ${people === 1 ? 'approver' : 'approvers'} besides ${requester}, but ${count === 0 ? 'nobody' : `only ${listed([...new Set(able)])}`} may approve this run. Add people to the policy, or name a role under "emergency".`,
        ]
  })
  return [...questions, ...unmet]
}

export const needsName = (what: string): string =>
  `${what} has to be approved by somebody else than the person who starts the run, but that person gave no name. Add "${runOptionsKey}": {"by": "NAME"} to the input.`

function unknownRole(key: string, roles: readonly string[], policy: Policy | undefined): string {
  const needed = `Only the role ${listed(roles)} may answer the step "${key}"`
  if (policy === undefined) {
    return `${needed}, but this worker has no policy with that role: name a file in QUORATE_POLICY with \`roles: { ${roles[0] ?? ''}: [NAME] }\` and restart the worker.`
  }
  const known = listed(Object.keys(policy.roles)) || 'no roles'
  return `${needed}, but the worker's policy has only ${known}: add it there under \`roles\`.`
}
