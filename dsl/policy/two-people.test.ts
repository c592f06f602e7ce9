import { expect, test } from '@jest/globals'
import { whyNotAnother } from './two-people.ts'

const policy = {
  roles: { operator: ['ada', 'grace'] },
  signers: { bob: { key: '', people: ['bob'] } },
  aliases: { ada: ['0b7e-guid'], eve: ['e.vans'] },
}
const person = (text: string) => ({ by: text.split('/')[0] ?? '', signer: text.split('/')[1] })

test.each([
  ['ada/ada', 'grace/grace', true],
  ['ada/ada', 'Grace@corp.com/console', true],
  ['bob/bob', 'e.vans/console', true],
  ['carol/console', 'dave/console', true],
  ['ada/ada', 'ada.lovelace@corp.com/console', false],
  ['ada/chat', '77aa-guid/console', false],
  ['ada/console', '0b7e-guid/console', false],
  ['carol', 'dave', false],
])('%s and %s are two people: %s', (one, other, expected) => {
  const counts = (a: string, b: string) => whyNotAnother(policy, person(a), [person(b)]) === undefined
  expect([counts(one, other), counts(other, one)]).toEqual([expected, expected])
})

test('a policy without signers takes names on trust', () => {
  expect(whyNotAnother({ roles: {} }, { by: 'carol' }, [{ by: 'dave' }])).toBeUndefined()
})
