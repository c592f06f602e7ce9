import { expect, test } from '@jest/globals'
import { readFileSync } from 'node:fs'
import { catalogue } from '../../activities/catalogue.ts'
import { compileRunbook } from '../../dsl/compile/compile.ts'
import { printProblems } from '../../dsl/yaml/print.ts'
import { inputTypes } from '../../dsl/program/input-spec.ts'
import { stepKinds } from '../../dsl/compile/runbook-schema.ts'

const page = readFileSync('docs/reference/language.md', 'utf8')

test('the example on the page compiles with the real actions', () => {
  const [, text = ''] = /```yaml\n([^]*?)```/.exec(page) ?? []
  const result = compileRunbook({ file: 'language.md', text, catalogue })
  expect(result.ok ? '' : printProblems(result.problems, new Map([['language.md', text]]))).toBe('')
})

test('the page mentions every kind of step and every type of input', () => {
  const words = [...stepKinds, ...inputTypes]
  expect(words.filter((word) => !page.includes(`\`${word}\``) && !page.includes(`\`${word}:`))).toEqual([])
})
