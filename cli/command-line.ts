import { parseArgs } from 'node:util'
import { nearest } from '../dsl/util/near.ts'
import { type ResolvedCommand, commonFlags, type Flags, UsageError } from './command.ts'
import { own } from '../dsl/util/json.ts'

/**
 * Parses a command line. A command name has up to three words (`lab hosts up`). Throws `UsageError`, suggesting the
 * closest match for a misspelled name. If `help` is set, the caller prints the help instead of running the command.
 */
export function readCommandLine(argv: readonly string[], commands: readonly ResolvedCommand[]) {
  const { command, rest } = findCommand(argv, commands)
  const specs = { ...commonFlags, ...command.flags }
  const { tokens } = parseArgs({
    args: [...rest],
    options: specs,
    allowPositionals: true,
    strict: false,
    tokens: true,
  })
  const values = new Map<string, string[]>()
  const positionals: string[] = []
  for (const token of tokens) {
    if (token.kind === 'positional') positionals.push(token.value)
    if (token.kind !== 'option') continue
    values.set(token.name, [...(values.get(token.name) ?? []), checkedValue(command, specs, token)])
  }
  for (const [name, given] of values) {
    if (given.length > 1 && specs[name]?.multiple !== true && specs[name]?.type === 'string') {
      throw wrong(command, `--${name} was given ${given.length} times but accepts only one value`)
    }
  }
  const help = values.has('help')
  if (!help) checkCount(command, positionals)
  return { command, positionals, flags: flagsOf(values), help }
}

/** Rewrites `--version`, `--help`, `audit --help` and an empty command line to the commands `version` and `help`. */
export function normalizeArguments(
  argv: readonly string[],
  commands: readonly ResolvedCommand[],
): readonly string[] {
  const [first, ...rest] = argv
  if (first === '--version' || first === '-V') return ['version', ...rest]
  if (first === undefined || asksHelp(first)) return ['help', ...rest]
  const others = argv.filter((word) => !asksHelp(word))
  const name = others.filter((word) => !word.startsWith('-')).join(' ')
  const isFamily =
    commands.some((one) => one.name.startsWith(`${name} `)) && !commands.some((one) => one.name === name)
  return others.length < argv.length && isFamily ? ['help', ...others] : argv
}

const asksHelp = (word: string): boolean => word === '--help' || word === '-h'

function findCommand(argv: readonly string[], commands: readonly ResolvedCommand[]) {
  const [first] = argv
  if (first === undefined) throw new UsageError('No command given. Run `quorate help` to list commands.')
  for (const words of [3, 2, 1]) {
    const name = argv.slice(0, words).join(' ')
    const command = commands.find((one) => one.name === name)
    if (command !== undefined) return { command, rest: argv.slice(words) }
  }
  const family = commands.filter(({ name }) => name.startsWith(`${first} `)).map(({ name }) => name)
  if (family.length > 0) throw new UsageError(whyNotInFamily(argv, family))
  const near = nearest(
    first,
    commands.map(({ name }) => name.split(' ')[0] ?? ''),
  )
  const hint =
    near === undefined ? 'Run `quorate help` to list commands.' : `Did you mean \`quorate ${near}\`?`
  throw new UsageError(`Unknown command "${first}". ${hint}`)
}

function whyNotInFamily(argv: readonly string[], family: readonly string[]): string {
  const words = argv.slice(0, family[0]?.split(' ').length).filter((word) => !word.startsWith('-'))
  const given = words.join(' ')
  const written = (names: readonly string[]): string =>
    names.map((name) => `\`quorate ${name}\``).join(' or ')
  if (family.some((name) => name.startsWith(`${given} `)))
    return `"${given}" is not a complete command. Use ${written(family)}.`
  const near = nearest(given, family)
  return `Unknown command "${given}". ${near === undefined ? `Use ${written(family)}.` : `Did you mean ${written([near])}?`}`
}

interface GivenFlag {
  readonly name: string
  /** The flag as it was typed: `-c` or `--cluster`. */
  readonly rawName: string
  readonly value?: string | undefined
}

function checkedValue(
  command: ResolvedCommand,
  specs: ResolvedCommand['flags'],
  { name, rawName, value }: GivenFlag,
): string {
  const spec = own(specs, name)
  if (spec === undefined) {
    const near = nearest(name, Object.keys(specs))
    const hint =
      near === undefined
        ? `Run \`quorate help ${command.name}\` to list its flags.`
        : `Did you mean --${near}?`
    throw new UsageError(`Unknown flag ${rawName} for \`quorate ${command.name}\`. ${hint}`)
  }
  if (spec.type === 'boolean') {
    if (value !== undefined) throw wrong(command, `${rawName} does not take a value`)
    return 'true'
  }
  if (value === undefined || value === '') throw wrong(command, `${rawName} requires a value (${spec.value})`)
  return value
}

function checkCount(command: ResolvedCommand, given: readonly string[]): void {
  const { min, max } = command.positionals
  if (given.length < min) throw wrong(command, 'Missing argument')
  if (given.length > max) throw wrong(command, `Unexpected argument "${given[max] ?? ''}"`)
}

function wrong({ name, usage }: ResolvedCommand, problem: string): UsageError {
  return new UsageError(`${problem}. Usage: \`quorate ${name}${usage === '' ? '' : ` ${usage}`}\`.`)
}

function flagsOf(values: ReadonlyMap<string, readonly string[]>): Flags {
  return {
    text: (name) => values.get(name)?.at(-1),
    texts: (name) => values.get(name) ?? [],
    on: (name) => values.has(name),
  }
}
