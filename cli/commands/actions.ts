import type { ActionSpec } from '../../dsl/program/action-spec.ts'
import { loadActions } from '../action-specs.ts'
import { type Command, unknownName } from '../command.ts'
import { exitCodes } from '../exit-codes.ts'
import { availableWidth, table } from '../view/table.ts'
import { hanging, wrapped } from '../view/terminal.ts'

export const actions: Command = {
  name: 'actions',
  usage: '[NAME]',
  summary: 'list the actions that runbooks can use, or describe one',
  flags: {},
  positionals: { min: 0, max: 1 },
  async run({ positionals, flags, terminal, environment }) {
    const { catalogue, problems } = await loadActions(environment)
    problems.forEach((problem) => terminal.err(problem))
    const all = [...catalogue.values()].toSorted((left, right) => (left.name < right.name ? -1 : 1))
    const [name] = positionals
    const action = name === undefined ? undefined : catalogue.get(name)
    if (name !== undefined && action === undefined) throw unknownName('action', name, [...catalogue.keys()])
    const columns = availableWidth(terminal)
    if (flags.on('json')) {
      terminal.out(JSON.stringify((action === undefined ? all : [action]).map(asJson), null, 2))
    } else if (action === undefined) {
      const rows = all.map(({ name, effect, title }) => [name, effect, title])
      terminal.out(table(['ACTION', 'EFFECT', 'DESCRIPTION'], rows, columns))
    } else {
      const { name, effect, title, doc, input, output, preconditions = [] } = action
      terminal.out(
        [
          `${name} (${effect}): ${title}`,
          '',
          ...wrapped(doc, columns),
          '',
          ...(preconditions.length === 0
            ? []
            : [
                'Preconditions:',
                ...preconditions.flatMap(({ requires }) => hanging(`- ${requires}`, columns, '  ', 4)),
                '',
              ]),
          'Input (with):',
          ...fieldLines(input),
          '',
          'Output:',
          ...fieldLines(output),
        ].join('\n'),
      )
    }
    return exitCodes.done
  },
}

function asJson(action: ActionSpec): object {
  const { name, title, doc, effect, input, output, timeoutMs, retry, preconditions = [] } = action
  return { name, title, doc, effect, input, output, timeoutMs, retry, preconditions }
}

function fieldLines(schema: unknown): readonly string[] {
  const properties: unknown =
    typeof schema === 'object' && schema !== null ? Reflect.get(schema, 'properties') : undefined
  if (typeof properties !== 'object' || properties === null) return []
  const fields = Object.entries(properties)
  const width = Math.max(0, ...fields.map(([name]) => name.length))
  return fields.map(([name, field]: [string, unknown]) => `  ${name.padEnd(width)}  ${describe(field)}`)
}

function describe(field: unknown): string {
  if (typeof field !== 'object' || field === null) return ''
  return [Reflect.get(field, 'type'), Reflect.get(field, 'description')]
    .filter((part: unknown) => typeof part === 'string' && part !== '')
    .join(': ')
}
