import type { Program } from '../../dsl/program/program.ts'
import type { InputSpec } from '../../dsl/program/input-spec.ts'
import { printProblems } from '../../dsl/yaml/print.ts'
import { type Command, unknownName, UsageError } from '../command.ts'
import { loadLocalRunbooks } from '../files/runbook-files.ts'
import { valueText } from '../../dsl/program/value-text.ts'
import { asListed, type ListedProgram, type Listing } from '../../dsl/program/listing.ts'
import type { RunbookGroup } from '../../views/runbook-groups.ts'
import { countOf } from '../../dsl/util/text.ts'
import { plainLine } from '../view/terminal.ts'
import { availableWidth, table } from '../view/table.ts'

export const runbooks: Command = {
  name: 'runbooks',
  usage: '[NAME] [--all]',
  summary: 'list the runbooks, or describe one with its inputs',
  details:
    'Lists the main runbooks and the custom ones in QUORATE_RUNBOOKS, a list of directories separated by ":". --json lists all.',
  flags: {
    all: { short: 'a', help: 'also list the less common runbooks, and those that a diagnosis recommends' },
  },
  positionals: { min: 0, max: 1 },
  async run({ positionals, flags, terminal, environment }) {
    const found = await loadLocalRunbooks(environment)
    const programs = found.flatMap((one) => (one.compiled.ok ? [asListed(one.compiled.value, one)] : []))
    const { listingOf, runbookGroups } = await import('../../views/runbook-groups.ts')
    const broken = found.filter(({ compiled }) => !compiled.ok).map(({ file }) => file)
    const [name] = positionals
    const chosen = name === undefined ? programs : programs.filter((program) => program.name === name)
    if (name !== undefined && chosen.length === 0) {
      const { compiled, file } = found.find((one) => one.name === name) ?? {}
      if (compiled?.ok === false)
        throw new UsageError(
          `The runbook "${name}" in ${file} has errors.\n${printProblems(compiled.problems, new Map(found.map((one) => [one.file, one.text])))}`,
        )
      const names = programs.map((program) => program.name)
      throw unknownName('runbook', name, names)
    }
    const columns = availableWidth(terminal)
    if (flags.on('json'))
      terminal.out(
        JSON.stringify(
          chosen.map((one) => asJson(one, listingOf(one))),
          null,
          2,
        ),
      )
    else if (name !== undefined) terminal.out(chosen.map((program) => page(program, columns)).join('\n'))
    else terminal.out(listText(runbookGroups(programs), flags.on('all'), columns))
    for (const file of broken) terminal.err(`${file} has problems. List them with: quorate lint ${file}`)
  },
}

/** Formats the runbooks as a table, with one heading per group. */
function listText(all: readonly RunbookGroup<ListedProgram>[], isWhole: boolean, columns: number): string {
  const groups = all.filter(({ listed }) => isWhole || listed === 'first')
  const rows = groups.flatMap((group) =>
    group.runbooks.map(({ name, effect, title }) => [name, ...(isWhole ? [effect] : []), title]),
  )
  const [head, ...lines] = table(
    ['RUNBOOK', ...(isWhole ? ['EFFECT'] : []), 'DESCRIPTION'],
    rows,
    columns - 2,
  ).split('\n')
  const below = (count: number) => lines.splice(0, count).map((line) => `  ${line}`)
  const hidden = all.flatMap((group) => group.runbooks).length - rows.length
  return [
    `  ${head}`,
    ...groups.flatMap((group) => [plainLine(group.title), ...below(group.runbooks.length)]),
    '',
    ...(hidden > 0 ? [`${countOf(hidden, 'more runbook')}: quorate runbooks --all`] : []),
    'Inputs of one: quorate runbooks NAME',
  ].join('\n')
}

function asJson(
  { name, title, situation, description, effect, file, inputs }: Program,
  listed: Listing,
): object {
  return { name, title, situation, listed, description, effect, file, inputs }
}

function page(program: Program, columns: number): string {
  const { name, title, description, inputs } = program
  const rows = Object.entries(inputs).map(([input, spec]) => [
    `  ${input}`,
    spec.type,
    defaultText(spec),
    spec.description,
  ])
  const required = Object.entries(inputs).filter(([input, { required }]) => required && input !== 'cluster')
  const example = required.map(([input]) => ` --input ${input}=…`).join('')
  return [
    title,
    '',
    description.trim(),
    '',
    table(['  INPUT', 'TYPE', 'DEFAULT', 'DESCRIPTION'], rows, columns),
    '',
    `  quorate run ${name}${'cluster' in inputs ? ' --cluster …' : ''}${example}`,
  ].join('\n')
}

function defaultText({ type, default: value, required }: InputSpec): string {
  if (value === undefined || value === null) return required ? '(required)' : ''
  return valueText(value, type)
}
