import { hintTable } from '../yaml/other-tools.ts'

/** Hints that translate Jinja, Python and GitHub Actions syntax to CEL. */
const syntax: readonly (readonly [RegExp, string])[] = [
  [/\bis (?:not )?(?:defined|undefined|none)\b/, 'Use has(x.field) or x != null.'],
  [
    /\bis (?:not )?(?:changed|failed|succeeded|skipped)\b/,
    'Read an output of the step, or add a "rescue" to it.',
  ],
  [/\bnot in\b/, 'Use !(x in list).'],
  [/\bif\b.*\belse\b/, 'Use condition ? a : b.'],
  [/\b(?:and|or|not)\b/, 'Use &&, || and ! instead of "and", "or" and "not".'],
  [/[^|]\| *(?:default|d)\b/, 'Use x == null ? … : x, or map.get(key, …).'],
  [
    /[^|]\|[^|]/,
    'Filters are not supported. Call a function instead, such as x.size(), x.trim() or int(x). See docs/reference/functions.md.',
  ],
  [/===|!==/, 'Use == or !=.'],
  [/=~/, 'Use x.matches("pattern").'],
  [/[^!<=>]=[^=]/, 'Use == to compare.'],
  [/~/, 'Use + to concatenate strings.'],
  [/\.\*/, 'Use list.map(x, x.field).'],
  [/\[[^?\]]*:/, 'Use list.slice(from, to) or text.substring(from, to).'],
  [/^\{\{/, 'Write the expression without "{{ }}".'],
]

export function hintForSyntax(source: string): string | undefined {
  const bare = source.replace(/'[^']*'|"(?:\\.|[^"\\])*"/g, '""')
  return syntax.find(([pattern]) => pattern.test(bare))?.[1]
}

const variables = hintTable({
  'True yes': 'Use true.',
  'False no': 'Use false.',
  'None none nil': 'Use null.',
  'env secrets':
    "Expressions cannot read the worker's environment variables or secrets. To pass a secret to a command, use `secrets: { TOKEN: env:NAME }`.",
  github: 'Use "run" for information about the run and "inputs" for its inputs.',
  'item matrix': 'The current item is only available inside a "forEach", under the name set by "as".',
  'hostvars groups': 'Use inventory.hosts[NAME].vars or inventory.groups.NAME.',
  inventory_hostname: 'Iterate over the hosts with "forEach" and use its loop variable.',
  lists: 'Use range(n).',
  math: 'Use [a, b].max(), [a, b].min() or round(x).',
})

const fields = hintTable({
  'outputs output': 'Step outputs are directly under the step ID: steps.ID.NAME.',
  stdout: 'The output of a command is in "returned".',
  stdout_lines: 'The output of a command is in "returned". Set "returns: lines" to get a list.',
  rc: 'Use "exitCode".',
  'outcome conclusion failed': 'A failed step stops the run. Handle failures with "rescue" or "onFailure".',
})

const functions = hintTable({
  'success failure cancelled always':
    'A step runs only if the previous steps succeeded. For other cases, use "rescue" or "always".',
  'len length count': 'Use x.size().',
  'lower toLowerCase': 'Use x.lowerAscii().',
  'upper toUpperCase': 'Use x.upperAscii().',
  strip: 'Use x.trim().',
  str: 'Use string(x).',
  float: 'Use double(x).',
  unique: 'Use list.distinct().',
  includes: 'Use text.contains(part), or x in list.',
  template:
    "A template file must be the whole value of an input or variable, with a literal path: ${{ template('app.conf') }}.",
  now: 'Expressions cannot read the current time. Use run.startedAt for the start time of the run.',
})

export const hintForVariable = (name: string): string | undefined => variables.get(name)
export const hintForField = (name: string): string | undefined => fields.get(name)
export const hintForFunction = (name: string): string | undefined => functions.get(name)
