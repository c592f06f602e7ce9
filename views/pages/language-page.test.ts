import { expect, test } from '@jest/globals'
import { readFileSync } from 'node:fs'
import { inputTypes } from '../../dsl/program/input-spec.ts'
import { stepKinds } from '../../dsl/compile/runbook-schema.ts'

const page = readFileSync('docs/reference/language.md', 'utf8')

test('the page mentions every kind of step and every type of input', () => {
  const words = [...stepKinds, ...inputTypes]
  expect(words.filter((word) => !page.includes(`\`${word}\``) && !page.includes(`\`${word}:`))).toEqual([])
})
