import { hanging } from '../view/terminal.ts'
import { type Command, commonFlags, type FlagSpec, type ResolvedCommand, unknownName } from '../command.ts'
import { capitalized } from '../../dsl/util/text.ts'
import { systemOf } from '../../dsl/systems.ts'

/** `all` returns all commands. It is a function, because the list contains `help` itself. */
export function helpCommand(all: () => readonly ResolvedCommand[]): Command {
  return {
    name: 'help',
    usage: '[COMMAND | all]',
    summary: 'list the commands, or describe one',
    positionals: { min: 0, max: 3 },
    async run({ positionals, flags, terminal }) {
      const name = positionals.join(' ')
      const text = helpOn(name, all())
      terminal.out(
        flags.on('json') ? JSON.stringify(described(name === 'all' ? '' : name, all()), null, 2) : text,
      )
    },
  }
}

function helpOn(name: string, commands: readonly ResolvedCommand[]): string {
  if (name === '') return overview(commands)
  if (name === 'all') return everything(commands)
  const command = commands.find((one) => one.name === name)
  if (command) return commandHelp(command)
  const family = commands.filter((one) => one.name.startsWith(`${name} `))
  if (family.length > 0) return listed(family)
  throw unknownName(
    'command',
    name,
    commands.map((one) => one.name),
  )
}

/** Describes one command, all subcommands of `name`, or all commands, for JSON output. */
function described(name: string, commands: readonly ResolvedCommand[]): readonly object[] {
  return commands
    .filter((one) => name === '' || one.name === name || one.name.startsWith(`${name} `))
    .map(({ name, usage, summary, details, flags }) => ({
      name,
      usage,
      summary,
      details,
      flags: { ...flags, ...commonFlags },
    }))
}

export function commandHelp({ name, usage, summary, details, flags }: ResolvedCommand): string {
  const rows = Object.entries({ ...flags, ...commonFlags }).map(
    ([flag, spec]) => [flagText(flag, spec), spec.help] as const,
  )
  const width = Math.max(...rows.map(([text]) => text.length))
  return [
    ...fitted(usage, `quorate ${name} `).map((line) => line.trimEnd()),
    '',
    ...fitted(`${capitalized(summary)}.`, ''),
    ...(details === undefined ? [] : ['', ...paragraphs(details).flatMap((text) => fitted(text, ''))]),
    '',
    ...rows.flatMap(([text, help]) => fitted(help, `  ${text.padEnd(width)}  `)),
  ].join('\n')
}

const helpColumns = 80

/** Joins the lines of a paragraph. Indented lines stay separate. */
const paragraphs = (details: string): readonly string[] =>
  details.replaceAll(/(?<=\S)\n(?=\S)/g, ' ').split('\n')

/** Wraps text that follows `head`. Text that fits on one line keeps its spacing. */
const fitted = (text: string, head: string): readonly string[] =>
  head.length + text.length <= helpColumns
    ? [`${head}${text}`]
    : hanging(text, helpColumns, head, head.length)

function listed(
  commands: readonly ResolvedCommand[],
  width = Math.max(...commands.map(({ name }) => name.length)),
): string {
  return commands.flatMap(({ name, summary }) => fitted(summary, `  ${name.padEnd(width)}  `)).join('\n')
}

/** Top-level commands, grouped by task. A test checks that none is missing. */
const groups: Readonly<Record<string, readonly string[]>> = {
  'Try it': ['demo', 'up', 'down', 'lab'],
  Start: ['runbooks', 'plan', 'run', 'fleet', 'link'],
  Watch: ['runs', 'show', 'watch', 'logs', 'serve'],
  Answer: ['approve', 'reject', 'confirm', 'answer', 'retry', 'skip', 'rollback', 'abort'],
  Stop: ['pause', 'resume', 'cancel'],
  Repeat: ['schedule', 'schedules', 'unschedule'],
  'Look back': ['audit', 'backups'],
  Write: ['init', 'new', 'lint', 'test', 'eval', 'actions', 'schema'],
  'Set up': ['inventory', 'install', 'worker', 'doctor', 'policy', 'key'],
  Connect: ['chatops', 'alerts', 'mcp'],
  Help: ['docs', 'help', 'version', 'completion'],
}

/** The commands that lead from an unknown cluster to a backup, and from an outage to a recovery. */
const mainCommands = [
  'inventory discover',
  'runbooks',
  'plan',
  'run',
  'runs',
  'watch',
  'backups',
  'audit list',
]

function overview(commands: readonly ResolvedCommand[]): string {
  const main = mainCommands.flatMap((name) => commands.filter((one) => one.name === name))
  return [
    'quorate COMMAND: durable runbooks for clusters that must not lose quorum',
    '',
    listed(main),
    '',
    `Troubleshooting? Start with: quorate run ${systemOf().runbooks.inspect} --cluster NAME`,
    'No cluster at hand? Try: quorate demo',
    '',
    `${commands.length - main.length} more commands, and the exit codes: quorate help all`,
    'Details of one: quorate help COMMAND',
  ].join('\n')
}

function everything(commands: readonly ResolvedCommand[]): string {
  const width = Math.max(...commands.map(({ name }) => name.length))
  const named = (word: string) => commands.filter(({ name }) => name.split(' ')[0] === word)
  return [
    ...Object.entries(groups).flatMap(([title, words]) => [title, listed(words.flatMap(named), width)]),
    '',
    'All commands accept --json. RUN is a full or partial ID, and can be omitted if',
    'only one run is active. Exit codes: 0 done; 1 failed, rolled back, aborted or',
    'cancelled; 2 invalid input, nothing started; 3 waiting for a decision;',
    '4 Temporal or a worker is not responding; 5 another run holds the lock.',
  ].join('\n')
}

function flagText(name: string, { short, value }: FlagSpec): string {
  const long = `--${name}${value === undefined ? '' : ` ${value}`}`
  return short === undefined ? long : `-${short}, ${long}`
}
