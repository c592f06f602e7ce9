import { compileRunbook } from '../../../dsl/compile/compile.ts'
import type { Library } from '../../../dsl/compile/compiler.ts'
import { printProblems } from '../../../dsl/yaml/print.ts'
import type { Checked } from '../../../dsl/yaml/problem.ts'
import type { Program } from '../../../dsl/program/program.ts'
import { sampleCatalogue } from './catalogue.ts'

export const compile = (text: string, library: Library = new Map()): Checked<Program> =>
  compileRunbook({ file: 'book.yaml', text, catalogue: sampleCatalogue, library })

/** Compiles a valid runbook. Throws if it has problems. */
export function compileValid(text: string, library?: Library): Program {
  const result = compile(text, library)
  if (!result.ok) throw new Error(printProblems(result.problems, new Map([['book.yaml', text]])))
  return result.value
}

/** A valid runbook for tests. The steps start on line 9. */
export const runbook = (steps: string): string => `runbook: 1
name: some-book
title: For a test
inputs:
  cluster: { type: cluster }
  soak: { type: duration, default: 10s }
cluster: \${{ inputs.cluster }}
steps:
${steps}`
