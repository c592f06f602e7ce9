import { listed } from '../util/near.ts'
import { isUnnamed, personOf } from './person.ts'
import type { Policy } from './policy.ts'
import { everyStep } from '../program/every-step.ts'
import { runOptionsKey } from '../program/run-options.ts'
import type { Program } from '../program/program.ts'
import { isQuestion } from '../program/program.ts'

/** Explains, one sentence for each step, which questions of a program nobody could answer. */
export function unanswerable(
  program: Program,
  policy: Policy | undefined,
  requester: string,
): readonly string[] {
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
