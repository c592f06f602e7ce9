import type { Discovery } from '../../activities/etcd/discover/discovery.ts'
import { argvText } from '../../dsl/util/argv-text.ts'
import { flowYaml } from '../../dsl/yaml/write-yaml.ts'
import { availableWidth, table } from '../view/table.ts'
import { hanging, plainLine, styled, type Terminal } from '../view/terminal.ts'
import { textDifference } from '../../activities/common/text-difference.ts'

/** Prints the discovery results: the members, each value with its source, and any warnings. */
export function showDiscovery(terminal: Terminal, { found, values, remarks }: Discovery): void {
  const { columns } = terminal.size()
  for (const [name, { members, spares }] of Object.entries(found.clusters)) {
    const seats = Object.entries(members).map(([member, host]) => `${member} on ${host}`)
    const free = spares.length === 0 ? '' : `; spare: ${spares.join(', ')}`
    terminal.out(styled(plainLine(`${name}: ${seats.join(', ')}${free}`), 'bold', terminal.colour))
  }
  if (values.length > 0)
    terminal.out(`\n${table(['setting', 'value', 'on', 'from'], rowsOf(values), availableWidth(terminal))}`)
  for (const { where, seen, hint } of remarks) {
    const text = `${where}: ${seen.replace(/\.$/, '')}. ${hint}`
    hanging(plainLine(text), columns, '\n! ', 2).forEach((line) => terminal.out(line))
  }
}

/** Groups hosts into one row when a setting has the same value and source on all of them. */
function rowsOf(values: Discovery['values']): readonly (readonly string[])[] {
  const rows = new Map<string, { readonly cells: readonly [string, string, string]; readonly on: string[] }>()
  for (const { where, key, value, from } of values) {
    const cells = [key, flowYaml(value), from] as const
    const id = JSON.stringify(cells)
    const row = rows.get(id) ?? { cells, on: [] }
    row.on.push(where)
    rows.set(id, row)
  }
  const keys = [...new Set(values.map(({ key }) => key))]
  return [...rows.values()]
    .toSorted((one, other) => keys.indexOf(one.cells[0]) - keys.indexOf(other.cells[0]))
    .map(({ cells: [key, value, from], on }) => [key, value, on.join(', '), from])
}

/** Prints a new file in full, or the diff of a changed file. */
export function showChange(
  terminal: Terminal,
  file: string,
  before: string | undefined,
  after: string,
): void {
  terminal.out(`\n${file} ${before === undefined ? 'will contain' : 'will change'}:\n`)
  const styles = { '+': 'green', '-': 'red', ' ': 'dim' } as const
  const lines =
    before === undefined
      ? after
          .trimEnd()
          .split('\n')
          .map((line) => `  ${line}`)
      : textDifference(before, after).map(([mark, line]) =>
          styled(`${mark} ${line}`, styles[mark], terminal.colour),
        )
  terminal.out(`${lines.join('\n')}\n`)
}

interface End {
  readonly file: string
  readonly differs: boolean
  readonly written: boolean
  readonly mode: 'ask' | 'yes' | 'show'
  readonly clusters: readonly string[]
}

/** Prints what was written and what to do next. */
export function showEnd(terminal: Terminal, { file, differs, written, mode, clusters }: End): void {
  if (differs && !written) {
    terminal.out(`Nothing was written.${mode === 'show' ? ' Add --yes to write it.' : ''}`)
    return
  }
  const use = file === 'inventory.yaml' ? [] : [`  export QUORATE_INVENTORY=${argvText([file])}`]
  const look = clusters.map(
    (name) => `  quorate run etcd-inspect --cluster ${name}   # without a worker, add --local`,
  )
  terminal.out(`\n${file} ${written ? 'was written' : 'is already up to date'}. Next:`)
  terminal.out([...use, '  quorate inventory check', ...look].join('\n'))
}
