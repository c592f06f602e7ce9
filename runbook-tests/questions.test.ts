import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from '@jest/globals'
import { catalogue } from '../activities/catalogue.ts'
import { compileRunbook } from '../dsl/compile/compile.ts'
import { lineText, rowsOf } from '../views/run/lines.ts'
import { briefRows } from '../views/run/consequences.ts'
import { mostRows, questionView } from '../views/run/question.ts'
import { libraryOf, ownRunbooks, readRunbooks } from '../worker/runbooks/runbooks.ts'
import { readTests } from './read-tests.ts'
import { playTest } from './run-tests.ts'

/** Every question and failure in the library's tests must fit a phone screen and have no missing values. */

const ownLibrary = readRunbooks([ownRunbooks()]).then(libraryOf)
const holes = /\b(assert|uses|steps|call|set|approve)-\d|\bundefined\b|\bNaN\b|\[object/

test.each(readdirSync(ownRunbooks()).filter((name) => name.endsWith('.test.yaml')))('%s', async (file) => {
  const [library, name] = [await ownLibrary, file.replace('.test.yaml', '')]
  const compiled = compileRunbook({ file: name, text: library.get(name)?.text ?? '', catalogue, library })
  const read = readTests(file, readFileSync(join(ownRunbooks(), file), 'utf8'))
  if (!compiled.ok || !read.ok) throw new Error(`${file} has errors.`)
  const [leads, approvals] = [new Set<string>(), new Set<string>()]
  for (const one of read.value.tests) {
    const { waits } = await playTest(
      read.value,
      one,
      compiled.value,
      (action, given, input) => catalogue.get(action)?.complete?.(given, input) ?? given,
    )
    for (const waiting of waits) {
      const { title, lead, how } = questionView(waiting)
      const shown = [title, ...lead.map(lineText), how].join('\n')
      leads.add(shown)
      if (waiting.approval) approvals.add(shown)
    }
  }
  const rows = (lead: string) => lead.split('\n').reduce((sum, line) => sum + rowsOf(line), 0)
  expect(
    [...leads].filter(
      (lead) => rows(lead) > (approvals.has(lead) ? briefRows + 4 : mostRows) || holes.test(lead),
    ),
  ).toEqual([])
})
