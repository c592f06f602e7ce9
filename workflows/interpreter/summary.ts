import { asText, render } from '../../dsl/expression/expression.ts'
import { orElse } from '../../dsl/util/attempt.ts'
import { stepTitle } from '../../views/pages/page-text.ts'
import type { Program, Step, Template, UsesStep } from '../../dsl/program/program.ts'
import { isScript } from '../../dsl/util/argv-text.ts'
import { oneLine } from '../../dsl/util/text.ts'
import { waitSummary } from './wait.ts'
import { isJsonList, isJsonMap, type Json, type Values } from '../../dsl/util/json.ts'

type Actions = Program['actions']

/**
 * Returns a step's one-line display name. `…` replaces values that are not known yet, such as the output of a later
 * step. Temporal limits the length of summaries.
 */
export const summaryOf = (step: Step, actions: Actions, values: Values): string =>
  oneLine(titled(step, actions, values), 200)

/** Renders a template, replacing each part that cannot be evaluated with `…`. */
export function renderText(template: Template, values: Values): string {
  if (template.kind !== 'text') return evaluated(template, values)
  return template.parts
    .map((part) =>
      typeof part === 'string' ? part : evaluated({ kind: 'expression', expression: part }, values),
    )
    .join('')
}

/** Returns the failure message for a `checks` step whose output reports problems. */
export function problemsText(
  { failsOnProblems }: UsesStep,
  output: Json,
  values: Values,
): string | undefined {
  const { problems = [] } = isJsonMap(output) ? output : {}
  const all = (isJsonList(problems) ? problems : [problems ?? '']).map(asText)
  // A problem with several lines may end in a command, which must not run into the next problem.
  const found = all.join(all.some((one) => one.includes('\n')) ? '\n' : ' ')
  if (failsOnProblems === undefined || found === '') return undefined
  return failsOnProblems.else ? `${renderText(failsOnProblems.else, values)}: ${found}` : found
}

function titled(step: Step, actions: Actions, values: Values): string {
  const title = stepTitle(step, actions, (template) => renderText(template, values))
  if (step.name !== undefined) return title
  if (step.kind === 'assert')
    return /(^|\/)assert-\d+$/.test(step.key) ? 'check the conditions' : `${title} ${lastOf(step.key)}`
  if (step.kind === 'uses' && step.uses.startsWith('host.run.'))
    return [title, commandOf(step, values)].filter(Boolean).join(': ')
  if (step.kind === 'uses' && step.uses.startsWith('systemd.') && step.with['unit'])
    return `${title} ${renderText(step.with['unit'], values)}`
  if (step.kind === 'ask')
    return `${title}: ${renderText(withoutBold(step.message), values).replaceAll('`', '')}`
  if (step.kind === 'notify') return `${title}: ${renderText(step.message, values)}`
  if (step.kind === 'wait') return waitSummary(step, values)
  return step.kind === 'steps' ? lastOf(step.key) : title
}

/** Returns the first few words of a command or a one-line script. */
function commandOf({ with: { run } }: UsesStep, values: Values): string {
  const given =
    run?.kind === 'literal'
      ? run.value
      : run?.kind === 'list'
        ? run.items.map((item) => renderText(item, values))
        : []
  const isLine = typeof given === 'string' && !isScript(given)
  const [program = '', ...words] = isJsonList(given)
    ? given.map(asText)
    : isLine
      ? given.trim().split(/ +/)
      : []
  const first = words.slice(0, 3).filter((word) => !isScript(word))
  return [program.replace(/^\S*\//, ''), ...first, ...(first.length < words.length ? ['…'] : [])].join(' ')
}

const evaluated = (template: Template, values: Values): string =>
  orElse(() => asText(render(template, values)), '…')

/** Returns the last part of a step's key or path. */
export const lastOf = (key: string): string => key.slice(key.lastIndexOf('/') + 1)

/** Strips bold markers from the runbook's own text. Interpolated values are not Markdown and keep their asterisks. */
export function withoutBold(template: Template): Template {
  const plain = (part: string) => part.replaceAll('**', '')
  if (template.kind === 'text')
    return {
      ...template,
      parts: template.parts.map((part) => (typeof part === 'string' ? plain(part) : part)),
    }
  return template.kind === 'literal' && typeof template.value === 'string'
    ? { ...template, value: plain(template.value) }
    : template
}
