import { expect, test } from '@jest/globals'
import { down, sampleSurvey, wiped } from '../../../test/support/samples/survey.ts'
import { diagnose } from '../../etcd/diagnosis/rules/diagnose.ts'
import { checkRemedies } from './check-remedies.ts'
import { adviceOf } from './advice.ts'

const findings = diagnose(
  sampleSurvey({ member: { 'etcd-2': down }, host: { h2: wiped }, database: { 'etcd-1': { worth: true } } }),
)

async function checked(refused: RegExp) {
  const planned: string[] = []
  const all = await checkRemedies(findings, async ({ command }) => {
    planned.push(command)
    return refused.test(command) ? { why: 'No.' } : {}
  })
  const [first] = all
  return {
    all,
    planned,
    remedy: first?.remedy,
    refusals: first?.evidence.filter(({ fact }) => fact === 'refusal'),
  }
}

test('an accepted plan ends the search, and upkeep is not offered beside an urgent finding', async () => {
  const { all, planned, remedy } = await checked(/^$/)
  expect(remedy).toMatchObject({ plan: 'accepted', inputs: { to: 'h2' } })
  expect(planned).toHaveLength(1)
  expect(all.at(-1)).toMatchObject({ code: 'database-fragmented', remedy: { command: '' } })
})

test('the next remedy follows a refused one', async () => {
  const { remedy, refusals } = await checked(/replace/)
  expect(remedy).toMatchObject({ plan: 'accepted', runbook: 'etcd-remove-member' })
  expect(refusals).toHaveLength(2)
})

test('if all are refused, a person gets the evidence', async () => {
  const { remedy, refusals } = await checked(/./)
  expect(remedy).toMatchObject({ kind: 'person', command: '' })
  expect(refusals).toHaveLength(3)
})

test('refused maintenance does not hide the next command', async () => {
  const seen = sampleSurvey({ database: { 'etcd-1': { worth: true, quotaBytes: 2 ** 30 } } })
  const all = await checkRemedies(diagnose(seen), async ({ runbook }) =>
    runbook === 'etcd-maintenance' ? { why: 'No.' } : {},
  )
  expect(all[0]).toMatchObject({ code: 'database-fragmented', remedy: { command: '' } })
  expect(adviceOf(seen, all).next).toMatchObject({ kind: 'none', runbook: 'etcd-reconfigure' })
})

test('an accepted remedy says what its plan would do', async () => {
  const [first] = await checkRemedies(findings, async () => ({ outlook: 'Data loss: none.' }))
  expect(first?.remedy.text).toMatch(/\. Data loss: none\.$/)
})
