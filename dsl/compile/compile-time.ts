import { compileTemplate } from './compile-template.ts'
import { complain, type ScopeContext } from './compiler.ts'
import { asText } from '../expression/expression.ts'
import { typeText } from '../expression/types.ts'
import type { Template, TimeTemplates } from '../program/program.ts'
import { parseMoment } from '../util/moment.ts'
import { messageOf } from '../util/text.ts'
import { parseWindow } from '../util/time-window.ts'
import { wallClockOf } from '../util/time-zone.ts'
import { childOf, type MapNode } from '../yaml/yaml-node.ts'

/** Compiles the map of a `wait`. Literal values are checked here; others are checked at run time. */
export function compileTime(context: ScopeContext, map: MapNode): TimeTemplates {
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
  return { ...(until && { until }), ...(window && { window }), ...(zone && { zone }) }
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
  if (type.kind !== 'string' && type.kind !== 'dyn') {
    const message = `"${key}" must be a string, not ${typeText(type)}.`
    complain(context.compiler, node.range, { code: 'WRONG_TYPE', message })
    return undefined
  }
  try {
    if (template.kind === 'literal') parse(asText(template.value))
    return template
  } catch (error) {
    complain(context.compiler, node.range, { code: 'WRONG_VALUE', message: messageOf(error) })
    return undefined
  }
}
