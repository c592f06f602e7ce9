import { expect, test } from '@jest/globals'
import { limited } from './content.ts'
import { lostSurveyIn, missingEntries } from '../etcd/survey.ts'
import { truncatedWithCount } from './visible.ts'

test('a count of one is in the singular', () => {
  expect(truncatedWithCount('ab', 1)).toBe('a … (1 more character)')
  expect(JSON.stringify(limited([1, 2], 1, () => []))).toContain('1 more is in the JSON report.')
  const hosts = [{ host: 'h1', reachable: true, index: 8, commit: 7 }]
  const survey = lostSurveyIn('recover.survey', { lost: true, hosts, whyIndexUnknown: '' })
  expect(survey && missingEntries(survey, 'h1').whyMore).toMatch(/^The last entry of its Raft log was not/)
})

test.each([
  ['one history', [], 20],
  ['several histories', [{ kind: 'backup' }], 0],
  ['an older release', undefined, 0],
])("a survivor's missing revisions count only within one history: %s", (_what, conflicts, lost) => {
  const hosts = [{ host: 'h1', reachable: true, index: 8, commit: 8 }]
  const seen = { lost: true, hosts, knownIndex: 8, knownRevision: 25, conflicts }
  const survey = lostSurveyIn('recover.survey', seen)
  expect(survey && missingEntries(survey, 'h1', 5).lost).toBe(lost)
})
