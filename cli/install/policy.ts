import { existsSync, fchmodSync, rmSync } from 'node:fs'
import { isSeq, parseDocument } from 'yaml'
import { InputError } from '../../activities/common/failure.ts'
import { readTextSync, whyNotRewritable } from '../../activities/common/text-file.ts'
import { openSigningKey } from '../../client/signing.ts'
import { replaceFile } from '../../disk/durable.ts'
import { type Policy, readPolicy } from '../../dsl/policy/policy.ts'
import { invalidFile } from '../../worker/settings/settings-file.ts'
import { UsageError } from '../command.ts'
import { signerEntry, starterPolicy, type Team } from '../files/starter-policy.ts'
import { answersFile, type InstallAnswers } from './answers.ts'
import { scheduler, servicesOf } from './services.ts'
import { routineRunbooks } from '../../dsl/systems.ts'

/** Returns each signer's directory. */
const signersOf = (answers: InstallAnswers): ReadonlyMap<string, string> =>
  new Map([
    ...answers.team.operators.map((name) => [name, `operators/${name}`] as const),
    ...[...servicesOf(answers), scheduler]
      .filter(({ signs }) => signs)
      .map(({ name }) => [name, name] as const),
  ])

const lists = [
  ['operators', ['roles', 'operator']],
  ['emergency', ['roles', 'emergency']],
  ['operatorGroups', ['groups', 'operator']],
  ['auditorGroups', ['groups', 'auditor']],
] as const

/**
 * Throws `UsageError` if the command names someone who was removed from the policy. It may be an old command, so it
 * must not bring them back.
 */
export function refuseRemoved(root: string, given: Team, earlier: Team, policy: Policy): void {
  for (const [key, [section, role]] of lists) {
    const present = policy[section]?.[role] ?? []
    const isRemoved = (name: string) =>
      !present.includes(name) || (key === 'operators' && !Object.hasOwn(policy.signers ?? {}, name))
    const removed = given[key].find((name) => earlier[key].includes(name) && isRemoved(name))
    if (removed !== undefined)
      throw new UsageError(
        `${removed} was removed from ${root}/policy.yaml. Leave that name out. To add it again, first delete it from "${key}" in ${answersFile(root)}${key === 'operators' ? `, and delete ${root}/operators/${removed}` : ''}.`,
      )
  }
}

/** Writes the policy, or adds the new answers to it. Whoever was removed from it manually stays removed. */
export function writePolicy(
  root: string,
  answers: InstallAnswers,
  earlier: InstallAnswers | undefined,
): Policy {
  const file = `${root}/policy.yaml`
  const before = existsSync(file) ? readTextSync(file) : undefined
  const known = before === undefined ? undefined : earlier
  const fresh = [...signersOf(answers).values()]
    .map((name) => `${root}/${name}`)
    .filter((path) => !existsSync(path))
  const keys = [...signersOf(answers)]
    .filter(([signer]) => !known || !signersOf(known).has(signer))
    .map(([signer, directory]) => ({
      signer,
      key: openSigningKey(`${root}/${directory}/key.pem`, signer).publicKey,
    }))
  const document = parseDocument(before ?? starterPolicy(answers.team, keys))
  const unchanged = String(document)
  const add = (path: readonly string[], value: unknown): void => {
    const list = document.getIn(path)
    if (!isSeq(list)) document.setIn(path, document.createNode([value], { flow: true }))
    else if (!list.toJSON().includes(value)) list.add(document.createNode(value))
  }
  if (before === undefined) {
    add(['roles', 'scheduler'], 'scheduler')
    add(['allow'], {
      name: "the installation's schedules",
      roles: 'scheduler',
      may: 'run',
      runbooks: routineRunbooks,
    })
  }
  for (const one of keys)
    if (!document.hasIn(['signers', one.signer]))
      document.setIn(['signers', one.signer], document.createNode(signerEntry(one), { flow: true }))
  for (const [key, path] of lists)
    for (const name of answers.team[key]) if (!known?.team[key].includes(name)) add(path, name)
  if (answers.team.emergency.length > (known?.team.emergency.length ?? 0) && !document.has('emergency'))
    document.set('emergency', 'emergency')
  const text = document.toString({ lineWidth: 0 })
  const checked = readPolicy(file, text)
  const isChanged = String(document) !== unchanged
  const why = isChanged ? whyNotRewritable(file, before ?? '') : undefined
  if (!checked.ok || why !== undefined) {
    for (const directory of fresh) rmSync(directory, { recursive: true, force: true })
    throw checked.ok
      ? new InputError(why ?? '')
      : invalidFile('With these additions, the policy', file, text, checked.problems)
  }
  if (isChanged) replaceFile(file, text, { prepare: (descriptor) => fchmodSync(descriptor, 0o644) })
  return checked.value
}
