import { expect, test } from '@jest/globals'
import { catalogue } from '../activities/catalogue.ts'
import { approvingInputs, unrepeatableInputs } from '../dsl/program/approving-inputs.ts'
import { findRunbooks, ownRunbooks } from '../worker/runbooks/runbooks.ts'

test('the inputs that skip a question are known for every built-in runbook', async () => {
  const programs = (await findRunbooks([ownRunbooks()], catalogue)).flatMap(({ compiled }) =>
    compiled.ok ? compiled.value : [],
  )
  const listed = (wanted: typeof approvingInputs) =>
    programs.flatMap((one) =>
      wanted(one).flatMap((input) => (input in one.inputs ? `${one.name} ${input}` : [])),
    )
  expect(listed(approvingInputs)).toContain('etcd-stop-cluster approved')
  expect(new Set(listed(approvingInputs))).toEqual(new Set(listed(() => ['approved', 'ask'])))
  const confirming = programs.flatMap(({ inputs }) =>
    Object.keys(inputs).filter((name) => name.startsWith('acknowledge')),
  )
  expect(new Set(listed(unrepeatableInputs))).toEqual(
    new Set(listed(() => ['approved', 'ask', 'liftFence', 'otherNames', ...confirming])),
  )
})
