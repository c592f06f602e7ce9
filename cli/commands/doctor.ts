import { type Command, type ExitCode, exitCodes } from '../command.ts'
import { currentUser } from '../identity.ts'
import type { DoctorFinding } from '../doctor/finding.ts'
import { type Style, styled, type Terminal, wrapped } from '../view/terminal.ts'
import { workerEnvironment } from './worker.ts'

export const doctor: Command = {
  name: 'doctor',
  usage: '[--host HOST] [--notify] [--strict]',
  summary: 'check the installation and suggest fixes',
  details: `Checks the settings, Temporal, the workers and their versions, open runs, the audit log, keys and their file permissions,
schedules, notifications, and SSH login to each host. Run it as a worker's user, with that worker's settings. After \`quorate install\`,
run it as root, which also checks the separation of the services. It changes nothing.

Exits with code 4 if Temporal or a worker is unavailable, and with code 1 for any other problem.`,
  flags: {
    inventory: { value: 'FILE', help: 'the inventory, instead of QUORATE_INVENTORY' },
    host: { multiple: true, value: 'HOST', help: 'log in to this host only; can be repeated' },
    notify: { help: 'send a test notification to each channel, including pagers' },
    strict: { help: 'also exit with code 1 on warnings and unknown results' },
  },
  async run({ flags, terminal, environment }) {
    const { examine } = await import('../doctor/examine.ts')
    const findings = await examine({
      environment: workerEnvironment(environment, flags.text('inventory')),
      hosts: flags.texts('host'),
      sender: flags.on('notify') ? currentUser(environment) : undefined,
      say: terminal.err,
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

/** The names that `--json` has are kept for programs. */
const labels: Partial<Record<DoctorFinding['check'], string>> = { record: 'audit log', notices: 'channels' }

function print(findings: readonly DoctorFinding[], terminal: Terminal): void {
  const indent = 19
  // Unless the output is a terminal, do not wrap, so that paths and commands can be searched for in logs.
  const columns = terminal.live ? terminal.size().columns - indent : Infinity
  for (const { check, state, text, remedy } of findings) {
    const lines = [...text.split('\n'), ...(remedy === '' ? [] : [`→ ${remedy}`])].flatMap((line) =>
      wrapped(line, columns),
    )
    const head = `${styled(state.padEnd(9), styles[state], terminal.colour)}${(labels[check] ?? check).padEnd(10)}`
    for (const [at, line] of lines.entries()) terminal.out(`${at === 0 ? head : ' '.repeat(indent)}${line}`)
  }
  const count = (state: string): number => findings.filter((one) => one.state === state).length
  terminal.out(
    `\nProblems: ${count('problem')}. Warnings: ${count('warning')}. Unknown: ${count('unknown')}.`,
  )
}
