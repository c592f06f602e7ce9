import type { Discovery } from '../../activities/etcd/diagnosis/discover/discovery.ts'
import { argvText } from '../../dsl/util/argv-text.ts'
import { flowYaml } from '../../dsl/yaml/write-yaml.ts'
import { availableWidth, table } from '../view/table.ts'
import { hanging, plainLine, styled, type Terminal } from '../view/terminal.ts'
import { textDifference } from '../../activities/common/text-difference.ts'
import { differenceText } from '../view/inventory-difference.ts'
import type { VerifiedCluster } from './verify-inventory.ts'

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
  /** The messages that describe the backup setup. */
  readonly backups: readonly string[]
  readonly verified: readonly VerifiedCluster[]
}

/** Prints what was written, what is missing and what to do next. */
export function showEnd(terminal: Terminal, { file, differs, written, mode, backups, verified }: End): void {
  if (differs && !written) {
    terminal.out(`Nothing was written.${mode === 'show' ? ' Add --yes to write it.' : ''}`)
    return
  }
  for (const cluster of verified) showVerified(terminal, cluster)
  for (const note of backups)
    terminal.out(`\n${hanging(plainLine(note), terminal.size().columns, '', 0).join('\n')}`)
  if (verified.some(({ access }) => access.is === 'no')) {
    terminal.out(`\n${file} ${written ? 'was written' : 'is unchanged'}, but cannot be used yet.`)
    return
  }
  const isComplete = verified.every(({ differences, unknown }) => differences.length + unknown.length === 0)
  const check = isComplete ? [] : ['  quorate inventory check   # after fixing the above']
  const use = file === 'inventory.yaml' ? [] : [`  export QUORATE_INVENTORY=${argvText([file])}`]
  const look = verified.map(({ cluster: name }) => `  quorate run etcd-inspect --cluster ${name}`)
  terminal.out(`\n${file} ${written ? 'was written' : 'is already up to date'}. Next:`)
  terminal.out([...use, ...check, ...look].join('\n'))
}

const verdicts = {
  yes: 'connected with this inventory.',
  no: 'this inventory does not give access.',
  unknown: 'could not determine whether the members accept this inventory.',
}

const loginHint =
  'Run this command again with --etcd-password env:NAME or --etcd-password file:PATH. Add --etcd-user for a user other than root.'

function showVerified(
  terminal: Terminal,
  { cluster, access, needsLogin, differences, unknown }: VerifiedCluster,
): void {
  // A host or service that cannot be read makes many other checks fail with the same error.
  const isRepetitive = unknown.length > 1 && differences.some(({ code }) => code === 'inventory-unchecked')
  const missing = [
    ...(access.is === 'yes' ? [] : [needsLogin ? `${access.why} ${loginHint}` : access.why]),
    ...differences.map(differenceText),
    ...(isRepetitive
      ? [`${unknown.length} other checks could not be completed. \`quorate inventory check\` lists them.`]
      : unknown.map((line) => `Not checked: ${line}`)),
  ]
  terminal.out(
    `\n${cluster}: ${verdicts[access.is]}${missing.length === 0 ? ' The hosts and members match it.' : ''}`,
  )
  for (const text of missing)
    hanging(plainLine(text), terminal.size().columns, '! ', 2).forEach((line) => terminal.out(line))
}
