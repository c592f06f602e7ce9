import { expect, test } from '@jest/globals'
import { runbookGroups } from './runbook-groups.ts'

const entry = (name: string, more: object = {}) => ({ name, actions: {}, effect: 'change' as const, ...more })

test('the main and the custom runbooks come first, and those of a diagnosis last', () => {
  const groups = runbookGroups([
    entry('finish', { listed: 'diagnosis', situation: 'Interrupted' }),
    entry('grow', { situation: 'Resizing' }),
    entry('own', { isCustom: true }),
    entry('own-rare', { isCustom: true, listed: 'other' }),
    entry('backup', { listed: 'first', situation: 'Backups' }),
    entry('inspect', { listed: 'first', situation: 'Health', effect: 'read' }),
  ])
  expect(
    groups.map(({ title, listed, runbooks }) => [title, listed, runbooks.map(({ name }) => name)]),
  ).toEqual([
    ['Main runbooks', 'first', ['inspect', 'backup']],
    ['Custom runbooks', 'first', ['own']],
    ['Resizing', 'other', ['grow']],
    ['Other runbooks', 'other', ['own-rare']],
    ['Recommended by a diagnosis', 'diagnosis', ['finish']],
  ])
  expect(runbookGroups([])).toEqual([])
})
