import { randomBytes } from 'node:crypto'
import { expect, test } from '@jest/globals'
import { readPolicy } from '../../dsl/policy/policy.ts'
import { starterPolicy, type Team } from '../files/starter-policy.ts'
import { refuseRemoved } from './policy.ts'

const team = (...operators: readonly string[]): Team => ({
  ...{ operators, backups: [], emergency: [], operatorGroups: [], auditorGroups: [] },
})
const newKey = () => `ed25519:${randomBytes(32).toString('base64')}`

test('an operator who was removed from the policy is refused, and the others are not', () => {
  const keys = ['ada', 'grace'].map((signer) => ({ signer, key: newKey() }))
  const policy = readPolicy('policy.yaml', starterPolicy(team('ada', 'grace'), keys))
  if (!policy.ok) throw new Error(JSON.stringify(policy.problems))
  const add = (name: string) => () =>
    refuseRemoved('/q', team(name), team('ada', 'grace', 'bob'), policy.value)
  expect(add('bob')).toThrow('bob was removed from /q/policy.yaml')
  for (const name of ['ada', 'carol']) expect(add(name)).not.toThrow()
})
