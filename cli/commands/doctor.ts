import type { Command } from '../command.ts'
import { whoAsks } from '../identity.ts'
import type { DoctorFinding } from '../doctor/finding.ts'
import { type ExitCode, exitCodes } from '../exit-codes.ts'
import { type Style, styled, type Terminal, wrapped } from '../view/terminal.ts'
import { workerEnvironment } from './worker.ts'

export const doctor: Command = {
  name: 'doctor',
  usage: '[--host HOST] [--notify] [--strict]',
  summary: 'check the installation, and say what to do',
  details: `The command checks the settings, Temporal, the workers and their versions, the record, keys and their modes,
notices, and the login to each host. Run it with the settings and as the user of a worker. It changes nothing.

Exit code 4 means that Temporal or a worker is missing, and 1 that there is another problem.`,
  flags: {
    inventory: { type: 'string', value: 'FILE', help: 'the inventory, instead of QUORATE_INVENTORY' },
    host: {
      type: 'string',
      multiple: true,
      value: 'HOST',
      help: 'log in to this host only; may be repeated',
    },
    notify: { type: 'boolean', help: 'send a test notice to each channel, also to a pager' },
    strict: { type: 'boolean', help: 'exit with 1 also for a warning, and for what is unknown' },
  },
  positionals: { min: 0, max: 0 },
  async run({ flags, terminal, environment }) {
    const { examine } = await import('../doctor/examine.ts')
    const findings = await examine({
      environment: workerEnvironment(environment, flags.text('inventory')),
      hosts: flags.texts('host'),
      sender: flags.on('notify') ? whoAsks(environment) : undefined,
    })
    const code = codeOf(findings, flags.on('strict'))
    if (flags.on('json')) terminal.out(JSON.stringify({ findings, code }, null, 2))
    else print(findings, terminal)
    return code
  },
}

function codeOf(findings: readonly DoctorFinding[], strict: boolean): ExitCode {
  const problems = findings.filter(({ state }) => state === 'problem')
  if (problems.some(({ check }) => check === 'temporal' || check === 'workers')) return exitCodes.unreachable
  const fails = problems.length > 0 || (strict && findings.some(({ state }) => state !== 'ok'))
  return fails ? exitCodes.failed : exitCodes.done
}

const styles: Readonly<Record<DoctorFinding['state'], Style>> = {
  ok: 'green',
  warning: 'yellow',
  problem: 'red',
  unknown: 'cyan',
}

function print(findings: readonly DoctorFinding[], terminal: Terminal): void {
  const indent = 19
  // A path or a command must stay in one piece for those who search a log.
  const columns = terminal.live ? terminal.size().columns - indent : Infinity
  for (const { check, state, text, remedy } of findings) {
    const lines = [...text.split('\n'), ...(remedy === '' ? [] : [`→ ${remedy}`])].flatMap((line) =>
      wrapped(line, columns),
    )
    const head = `${styled(state.padEnd(9), styles[state], terminal.colour)}${check.padEnd(10)}`
    for (const [at, line] of lines.entries()) terminal.out(`${at === 0 ? head : ' '.repeat(indent)}${line}`)
  }
  const count = (state: string): number => findings.filter((one) => one.state === state).length
  terminal.out(
    `\nProblems: ${count('problem')}. Warnings: ${count('warning')}. Unknown: ${count('unknown')}.`,
  )
}
