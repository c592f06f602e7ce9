import { expect, test } from '@jest/globals'
import { z } from 'zod'
import { sampleCatalogue } from '../../test/support/samples/catalogue.ts'
import { runbook } from '../../test/support/samples/runbook.ts'
import type { ActionSpec } from '../program/action-spec.ts'
import { compileRunbook } from './compile.ts'

const file = z.strictObject({ kind: z.literal('file'), path: z.string() })
const count = z.strictObject({ kind: z.literal('count'), count: z.int() })
const union = z.discriminatedUnion('kind', [file, count])

/** Passes the output of one action to another, which expects `union`. */
function problemsWith(output: z.ZodType, value = '"${{ steps.a.value }}"') {
  const schemaOf = (shape: z.ZodRawShape) => ({ ...z.toJSONSchema(z.strictObject(shape)) })
  const action = (name: string, input: z.ZodRawShape, outputs: z.ZodRawShape) =>
    [
      name,
      {
        ...sampleCatalogue.get('etcd.inspect'),
        name,
        input: schemaOf(input),
        output: schemaOf(outputs),
      } as ActionSpec,
    ] as const
  const catalogue = new Map([action('a.give', {}, { value: output }), action('a.take', { value: union }, {})])
  const text = runbook(`  - { id: a, uses: a.give }\n  - { uses: a.take, with: { value: ${value} } }`)
  const compiled = compileRunbook({ file: 'a.yaml', text, catalogue })
  return compiled.ok ? [] : compiled.problems.map(({ code }) => code)
}

test.each<[string, z.ZodType, string[]]>([
  ['the same union', union, []],
  ['one of its options', count, []],
  ['a string', z.string(), ['WRONG_TYPE']],
  ['a map with a field of the wrong type', count.extend({ count: z.string() }), ['WRONG_TYPE']],
  ['a map with a field that no option has', count.extend({ more: z.int() }), ['WRONG_TYPE']],
  ['a map without the fields of any option', count.omit({ count: true }), ['WRONG_TYPE']],
])('an input that is a union of maps, given %s', (_, output, codes) => {
  expect(problemsWith(output)).toEqual(codes)
})

test('a map that is written out must fit one option', () => {
  expect(problemsWith(union, '{ kind: count, count: 1 }')).toEqual([])
  expect(problemsWith(union, '{ kind: count, count: 1, path: a }')).toEqual(['UNKNOWN_INPUT'])
})
