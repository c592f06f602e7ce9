import { expect, test } from '@jest/globals'
import { readPolicy } from './policy.ts'
import { policyWarnings } from './policy-warnings.ts'

const key = `key: 'ed25519:${'A'.repeat(43)}='`
const chat = "roles: { operator: [ada] }\nchat: { operator: { clusters: '*', may: [decide] } }"

test.each([
  [`signers: { chat: { ${key} } }`, [/only the chat bot can submit decisions/, /on call alone/]],
  [`signers: { chat: { ${key} }, ada: { ${key}, people: [ada] } }`, [/on call alone/]],
  [`signers: { chat: { ${key} } }\nrequesterApproves: true`, [/only the chat bot can submit decisions/]],
  [`signers: { chat: { ${key} } }\nunsigned: accept\nrequesterApproves: true`, []],
  ['freezes: [{ name: audit }]', [/no one can override/]],
  ['', []],
])('the warnings of %j', (more, warnings) => {
  const read = readPolicy('policy.yaml', `${chat}\n${more}`)
  expect(read.ok && policyWarnings(read.value)).toEqual(warnings.map((one) => expect.stringMatching(one)))
})
