import { compileTime } from './compile-time.ts'
import { compileTemplate } from './compile-template.ts'
import { complain, type Compiler, type ScopeContext } from './compiler.ts'
import { durationHint, durationText, parseDuration } from '../util/duration.ts'
import type { Template } from '../program/program.ts'
import type { StepBody, CompileContext } from './step-site.ts'
import { typeText } from '../expression/types.ts'
import { longestWaitMs } from './wait.ts'
import { childOf, type YamlNode } from '../yaml/yaml-node.ts'

export function waitBody(context: CompileContext): StepBody {
  const duration = childOf(context.node, 'wait')
  if (duration?.kind === 'map')
    return {
      fields: { kind: 'wait', time: compileTime(context, duration) },
      scope: context.scope,
      changes: false,
    }
  const waitMs = compileDuration(context, duration, 'wait')
  if (waitMs?.kind === 'literal' && duration !== undefined)
    checkLength(context.compiler, duration, Number(waitMs.value))
  return { fields: waitMs && { kind: 'wait', waitMs }, scope: context.scope, changes: false }
}

function checkLength(compiler: Compiler, { range }: YamlNode, ms: number): void {
  if (ms > 0 && ms <= longestWaitMs) return
  const message = `A wait must be longer than 0s and at most ${durationText(longestWaitMs)}.`
  const hint = 'The run keeps its cluster locked while it waits. Start another run later instead.'
  complain(compiler, range, { code: 'WRONG_VALUE', message, hint: ms > 0 ? hint : undefined })
}

/** Compiles a duration, or an expression that returns milliseconds. Undefined if it has errors. */
export function compileDuration(
  context: ScopeContext,
  node: YamlNode | undefined,
  key: string,
): Template | undefined {
  if (node?.kind !== 'scalar' || typeof node.value !== 'string') return undefined
  const ms = parseDuration(node.value)
  if (ms !== undefined) return { kind: 'literal', value: ms }
  const { template, type } = compileTemplate(context, node)
  if (template.kind === 'literal' && type.kind === 'dyn') return undefined
  if (type.kind === 'int' || type.kind === 'dyn') return template
  const message = `"${key}" must be a duration such as 10s, or an expression that returns one, not ${typeText(type)}.`
  const isTime = key === 'wait' && /\d:\d\d/.test(node.value)
  const cure = isTime ? 'For a time of day, use "until" or "window" under "wait".' : durationHint(node.value)
  const hint = template.kind === 'literal' ? cure : undefined
  complain(context.compiler, node.range, { code: 'WRONG_TYPE', message, hint })
  return undefined
}
