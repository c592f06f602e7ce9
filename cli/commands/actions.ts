import type { ActionSpec } from '../../dsl/program/action-spec.ts'
import { isRemovedAction } from '../../dsl/removed-actions.ts'
import { removedActionsAdvice } from '../../dsl/program/outdated.ts'
import { loadActions } from '../action-specs.ts'
import { type Command, unknownName, UsageError } from '../command.ts'
import { availableWidth, table } from '../view/table.ts'
import { hanging, wrapped } from '../view/terminal.ts'
import { recordOf } from '../../dsl/util/json.ts'

export const actions: Command = {
  name: 'actions',
  usage: '[NAME]',
  summary: 'list the actions that runbooks can use, or describe one',
  positionals: { min: 0, max: 1 },
  async run({ positionals, flags, terminal, environment }) {
    const { catalogue, problems } = await loadActions(environment)
    problems.forEach((problem) => terminal.err(problem))
    const all = [...catalogue.values()]
      .filter(({ internal }) => !internal)
      .toSorted((left, right) => (left.name < right.name ? -1 : 1))
    const [name] = positionals
    const action = name === undefined ? undefined : catalogue.get(name)
    if (name !== undefined && action === undefined)
      throw isRemovedAction(name)
        ? new UsageError(`Action "${name}" has been removed. ${removedActionsAdvice}`)
        : unknownName('action', name, [...catalogue.keys()])
    const columns = availableWidth(terminal)
    const rows = all.map(({ name, effect, title }) => [name, effect, title])
    if (flags.on('json'))
      terminal.out(JSON.stringify((action === undefined ? all : [action]).map(asJson), null, 2))
    else
      terminal.out(action ? page(action, columns) : table(['ACTION', 'EFFECT', 'DESCRIPTION'], rows, columns))
  },
}

function page(action: ActionSpec, columns: number): string {
  const { name, effect, title, doc, input, output, preconditions = [] } = action
  const required = preconditions.flatMap(({ requires }) => hanging(`- ${requires}`, columns, '  ', 4))
  const sections = [
    [`${name} (${effect}): ${title}`],
    ...(action.internal ? [['Internal to the library: any release can change or remove it.']] : []),
    wrapped(doc, columns),
    ...(required.length === 0 ? [] : [['Preconditions:', ...required]]),
    ['Input (with):', ...fieldLines(input)],
    ['Output:', ...fieldLines(output)],
  ]
  return sections.map((lines) => lines.join('\n')).join('\n\n')
}

function asJson(action: ActionSpec): object {
  const { name, title, doc, effect, input, output, timeoutMs, retry, preconditions = [] } = action
  return { name, title, doc, effect, input, output, timeoutMs, retry, preconditions }
}

function fieldLines(schema: unknown): readonly string[] {
  const fields = Object.entries(recordOf(recordOf(schema)['properties']))
  const width = Math.max(0, ...fields.map(([name]) => name.length))
  return fields.map(([name, field]) => {
    const { type, description } = recordOf(field)
    const parts = [type, description].filter((part) => typeof part === 'string' && part !== '')
    return `  ${name.padEnd(width)}  ${parts.join(': ')}`
  })
}
