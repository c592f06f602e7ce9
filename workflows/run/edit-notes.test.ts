import { expect, test } from '@jest/globals'
import { action, program, uses } from '../../test/replay/build.ts'
import { editNotes } from './edit-notes.ts'

const version = { declaration: 'd', program: 'p' }
const own = { ...program('p', [uses('a', 'do')]), actions: { do: action('do', 'change', { version }) } }

test.each<[string, object, object, RegExp]>([
  [
    'a file, which broke it',
    {},
    { runbook: 'broken' },
    /^The runbook or one of its actions .* cannot read\.$/,
  ],
  ['the runbook', {}, { runbook: true }, /keeps the steps .* --reload`\.$/],
  [
    'a script',
    {},
    { actions: { do: { ...version, program: 'q' } } },
    /^The script of do .* uses the new one\.$/,
  ],
  [
    'a script under a policy',
    { policy: {} },
    { actions: { do: { ...version, program: 'q' } } },
    /is refused/,
  ],
  ['a declaration', {}, { actions: { do: { ...version, declaration: 'e' } } }, /is refused.* --reload`\.$/],
])('a plain retry after an edit of %s', (_, run, edits, said) => {
  expect(editNotes({ program: own, ...run }, { runbook: false, actions: {}, ...edits }).join(' ')).toMatch(
    said,
  )
})
