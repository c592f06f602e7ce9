import { z } from 'zod'
import { type Finding, finding, sentences } from './finding.ts'

const text = z.string()

/** The recommended next step. */
const next = z.strictObject({
  command: text.describe('The command to type; "" if there is none'),
  kind: z
    .enum(['none', 'run', 'shell', 'person'])
    .describe(
      '"run": start a runbook. "shell": run a command on a host. "person": an operator must fix something, then run the command if there is one. "none": nothing is urgent, and any command is routine maintenance',
    ),
  text: text.describe('The advice'),
  runbook: text.describe('The runbook that the command starts; "" if there is none'),
  inputs: z
    .record(text, text)
    .describe('The runbook inputs as typed on the command line, excluding the cluster'),
  host: text.describe('The host to act on; "" if the advice is not specific to a host'),
  script: text.describe('For "shell": the command to run as root on that host'),
})

/** The outputs that every diagnosis has. */
export const adviceFields = {
  advice: z.array(text).describe('Recommendations for the cluster, most urgent first'),
  next: next.describe('The top recommendation in machine-readable form'),
  findings: z
    .array(finding)
    .describe('Problems found, with evidence and remedies, in the same order as the advice'),
  runbooks: z.array(text).describe('The runbooks in the advice, in the same order'),
}

export type NextStep = z.output<typeof next>

export const noStep: NextStep = {
  command: '',
  kind: 'none',
  text: '',
  runbook: '',
  inputs: {},
  host: '',
  script: '',
}

/** Converts findings into human-readable advice and a next step. `verdict` replaces the statement that all is well. */
export function adviceOf(
  {
    cluster,
    unknown,
    verdict,
  }: { readonly cluster: string; readonly verdict?: string; readonly unknown: readonly string[] },
  findings: readonly Finding[],
) {
  const steps = findings.map(({ severity, message, host, remedy }): NextStep => {
    const { kind, command, runbook, inputs, script } = remedy
    const step = { command, runbook: command && runbook, inputs, host, script }
    return { ...step, kind: severity === 'upkeep' ? 'none' : kind, text: sentences(message, remedy.text) }
  })
  const nothing =
    unknown.length === 0
      ? `${cluster} is healthy. No action is needed.`
      : `The members of ${cluster} are healthy, but some checks could not be completed: ${unknown.join(' ')}`
  const [first = { ...noStep, text: verdict ? sentences(verdict, ...unknown) : nothing }] = steps
  return {
    // Maintenance that cannot run yet must not hide maintenance that can, and that may unblock it.
    next: (first.kind === 'none' && steps.find(({ command }) => command !== '')) || first,
    advice: [first, ...steps.slice(1)].map((step) =>
      sentences(step.text, step.command && `Command: ${step.command}`),
    ),
    runbooks: [...new Set(findings.map(({ remedy }) => remedy.runbook).filter(Boolean))],
  }
}
