import { errorOf } from '../util/attempt.ts'
import { compileTemplate } from './compile-template.ts'
import { complain, type Compiler, type ScopeContext } from './compiler.ts'
import { durationHint, durationText, parseDuration } from '../util/duration.ts'
import { longestWaitMs, type Template, type TimeTemplates } from '../program/program.ts'
import type { StepBody, CompileContext } from './step-site.ts'
import { typeText, mayBeText } from '../expression/types.ts'
import { childOf, type YamlNode, type MapNode } from '../yaml/yaml-node.ts'
import { asText } from '../expression/expression.ts'
import { parseMoment } from '../util/moment.ts'
import { parseWindow } from '../util/time-window.ts'
import { wallClockOf } from '../util/time-zone.ts'
import { defined } from '../util/json.ts'

export function waitBody(context: CompileContext): StepBody {
  const { compiler, scope, node } = context
  const duration = childOf(node, 'wait')
  if (duration?.kind === 'map')
    return { fields: { kind: 'wait', time: compileTime(context, duration) }, scope, changes: false }
  const waitMs = compileDuration(context, duration, 'wait')
  if (waitMs?.kind === 'literal' && duration !== undefined)
    checkLength(compiler, duration, Number(waitMs.value))
  return { fields: waitMs && { kind: 'wait', waitMs }, scope, changes: false }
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
  return complain(context.compiler, node.range, { code: 'WRONG_TYPE', message, hint })
}

/** Compiles the map of a `wait`. Literal values are checked here; others are checked at run time. */
function compileTime(context: ScopeContext, map: MapNode): TimeTemplates {
  const has = (key: keyof TimeTemplates): boolean => childOf(map, key) !== undefined
  if (has('until') === has('window'))
    complain(context.compiler, map.range, {
      code: has('until') ? 'WRONG_VALUE' : 'MISSING',
      message: 'A wait requires either "until" or "window".',
    })
  else if (has('window') && !has('zone'))
    complain(context.compiler, map.range, {
      code: 'MISSING',
      message: 'A window requires a "zone", because workers can be in any time zone.',
      hint: 'Add "zone: UTC", or a name such as Europe/Berlin.',
    })
  const zone = compilePart(context, map, 'zone', wallClockOf)
  // The date is checked even if its zone is not known yet.
  const knownZone = zone?.kind === 'literal' ? asText(zone.value) : has('zone') ? 'UTC' : undefined
  const until = compilePart(context, map, 'until', (text) => parseMoment(text, knownZone))
  const window = compilePart(context, map, 'window', parseWindow)
  return defined({ until, window, zone })
}

/** Compiles one key. `parse` must throw for an invalid literal. Undefined if the key is missing or has errors. */
function compilePart(
  context: ScopeContext,
  map: MapNode,
  key: keyof TimeTemplates,
  parse: (text: string) => unknown,
): Template | undefined {
  const node = childOf(map, key)
  if (node?.kind !== 'scalar' || typeof node.value !== 'string') return undefined
  const { template, type, broken } = compileTemplate(context, node)
  if (broken) return undefined
  if (!mayBeText(type)) {
    const message = `"${key}" must be a string, not ${typeText(type)}.`
    return complain(context.compiler, node.range, { code: 'WRONG_TYPE', message })
  }
  const message = template.kind === 'literal' ? errorOf(() => parse(asText(template.value))) : undefined
  if (message === undefined) return template
  return complain(context.compiler, node.range, { code: 'WRONG_VALUE', message })
}
