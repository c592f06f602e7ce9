import { checkShape } from '../dsl/yaml/check-shape.ts'
import type { Checked, Problem } from '../dsl/yaml/problem.ts'
import { readYaml } from '../dsl/yaml/read-yaml.ts'
import type { Source } from '../dsl/yaml/source.ts'
import { childOf, type YamlNode, itemsOf } from '../dsl/yaml/yaml-node.ts'
import type { z } from 'zod'
import { caseSchema, type TestCase, testFileSchema } from './test-schema.ts'

export interface TestFile extends Omit<z.output<typeof testFileSchema>, 'tests'> {
  readonly source: Source
  readonly root: YamlNode
  readonly tests: readonly Test[]
}

export interface Test extends TestCase {
  readonly node: YamlNode
}

/** Parses a test file. Returns all structural errors instead of throwing. */
export function readTests(file: string, text: string): Checked<TestFile> {
  const yaml = readYaml(file, text)
  if (!yaml.ok) return yaml
  const { source, root } = yaml.value
  const shaped = checkShape(source, root, testFileSchema, 'a test file')
  const nodes = itemsOf(childOf(root, 'tests'))
  const tests = nodes.map((node) => ({ node, shaped: checkShape(source, node, caseSchema, 'a test') }))
  const problems = [...problemsOf(shaped), ...tests.flatMap((test) => problemsOf(test.shaped))]
  if (!shaped.ok || problems.length > 0) return { ok: false, problems }
  const valid = tests.flatMap(({ node, shaped: one }) => (one.ok ? [{ ...one.value, node }] : []))
  return { ok: true, value: { ...shaped.value, source, root, tests: valid } }
}

const problemsOf = (shaped: Checked<unknown>): readonly Problem[] => (shaped.ok ? [] : shaped.problems)
