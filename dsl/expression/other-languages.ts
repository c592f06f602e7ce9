import { own } from '../util/json.ts'

/** Hints from the syntax of Jinja, Python and GitHub Actions to that of CEL. */
const syntax: readonly (readonly [RegExp, string])[] = [
  [/\bis (?:not )?(?:defined|undefined|none)\b/, 'Write has(x.field), or x != null.'],
  [
    /\bis (?:not )?(?:changed|failed|succeeded|skipped)\b/,
    'Read an output of the step, or give it a "rescue".',
  ],
  [/\bnot in\b/, 'Write !(x in list).'],
  [/\bif\b.*\belse\b/, 'Write condition ? a : b.'],
  [/\b(?:and|or|not)\b/, 'Write &&, || and ! for and, or and not.'],
  [/[^|]\| *(?:default|d)\b/, 'Write x == null ? … : x, or map.get(key, …).'],
  [
    /[^|]\|[^|]/,
    'There are no filters. Call a function: x.size(), x.trim(), int(x). docs/functions.md lists them.',
  ],
  [/===|!==/, 'Write == or !=.'],
  [/=~/, 'Write x.matches("pattern").'],
  [/[^!<=>]=[^=]/, 'Write == to compare.'],
  [/~/, 'Join texts with +.'],
  [/\.\*/, 'Write list.map(x, x.field).'],
  [/\[[^?\]]*:/, 'Write list.slice(from, to) or text.substring(from, to).'],
  [/^\{\{/, 'Write the expression without "{{ }}".'],
]

export function cureForSyntax(source: string): string | undefined {
  const bare = source.replace(/'[^']*'|"(?:\\.|[^"\\])*"/g, '""')
  return syntax.find(([pattern]) => pattern.test(bare))?.[1]
}

const table = (rows: Readonly<Record<string, string>>): Readonly<Record<string, string>> =>
  Object.fromEntries(
    Object.entries(rows).flatMap(([names, cure]) => names.split(' ').map((name) => [name, cure])),
  )

const variables = table({
  'True yes': 'Write true.',
  'False no': 'Write false.',
  'None none nil': 'Write null.',
  'env secrets':
    "Expressions do not see the worker's variables or secrets. A command gets a secret as `secrets: { TOKEN: env:NAME }`.",
  github: 'The run is described by "run", and its inputs by "inputs".',
  'item matrix': 'Only the steps of a "forEach" see its item, under the name in "as".',
  'hostvars groups': 'Write inventory.hosts[NAME].vars or inventory.groups.NAME.',
  inventory_hostname: 'Go through the hosts with "forEach", and use the name of its item.',
  lists: 'Write range(n).',
  math: 'Write [a, b].max(), [a, b].min() or round(x).',
})

const fields = table({
  'outputs output': 'The outputs of a step stand right under its id: steps.ID.NAME.',
  stdout: 'What a command prints is "returned".',
  stdout_lines: 'What a command prints is "returned". With "returns: lines" it is a list.',
  rc: 'Write "exitCode".',
  'outcome conclusion failed': 'A step that fails stops the run. Handle that with "rescue" or "onFailure".',
})

const functions = table({
  'success failure cancelled always':
    'A step runs only if those before it succeeded. For the other cases there are "rescue" and "always".',
  'len length count': 'Write x.size().',
  'lower toLowerCase': 'Write x.lowerAscii().',
  'upper toUpperCase': 'Write x.upperAscii().',
  strip: 'Write x.trim().',
  str: 'Write string(x).',
  float: 'Write double(x).',
  unique: 'Write list.distinct().',
  includes: 'Write text.contains(part), or x in list.',
  now: 'An expression does not see the clock. The start of the run is run.startedAt.',
})

export const cureForVariable = (name: string): string | undefined => own(variables, name)
export const cureForField = (name: string): string | undefined => own(fields, name)
export const cureForFunction = (name: string): string | undefined => own(functions, name)
