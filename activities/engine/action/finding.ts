import { z } from 'zod'
import { typed } from '../../host/ssh/quote.ts'
import type { MemberStatus } from '../../../dsl/inventory/member-status.ts'

const text = z.string()

const remedy = z.strictObject({
  kind: z
    .enum(['run', 'shell', 'person'])
    .describe(
      '"run": start a runbook. "shell": run a command on a host. "person": an operator has to act first',
    ),
  runbook: text.describe('The runbook; "" if there is none'),
  inputs: z
    .record(text, text)
    .describe('The runbook inputs as typed on the command line, excluding the cluster'),
  script: text.describe('For "shell": the command to run as root on the host'),
  command: text.describe('The full command line; "" if there is none'),
  discards: z.enum(['nothing', 'member', 'writes']).describe('What the remedy discards'),
  plan: z
    .enum(['accepted', 'unchecked'])
    .describe('Whether a plan for the runbook was generated and accepted'),
  text: text.describe('The remedy as a sentence; "" if the message of the finding already includes it'),
})

/** A finding in the output of an action. */
export const finding = z.strictObject({
  code: text.describe(
    'A stable identifier for the problem, such as "member-stopped". See docs/reference/findings.md for the full list',
  ),
  severity: z
    .enum(['urgent', 'upkeep'])
    .describe('"upkeep" means that the cluster is healthy despite the finding'),
  member: text.describe('The affected member; "" if there is none'),
  host: text.describe('The affected host; "" if there is none'),
  message: text.describe('A description of the problem'),
  evidence: z
    .array(
      z.strictObject({
        fact: text.describe('The name of the fact'),
        value: text.describe('The observed value'),
        at: text.describe('When it was observed or logged, in UTC'),
      }),
    )
    .describe('The facts that support the finding; never empty'),
  remedy: remedy.describe('The recommended remedy'),
  alternatives: z
    .array(remedy)
    .describe('Remedies to try if the plan for the recommended one is refused, in order of preference'),
})

export type Finding = z.output<typeof finding>
export type FindingRemedy = z.output<typeof remedy>

export const manualRemedy: FindingRemedy = {
  kind: 'person',
  runbook: '',
  inputs: {},
  script: '',
  command: '',
  discards: 'nothing',
  plan: 'unchecked',
  text: '',
}

/** Returns the remedy that starts a runbook. */
export function runRemedy(cluster: string, runbook: string, inputs: FindingRemedy['inputs']): FindingRemedy {
  const words = Object.entries(inputs).flatMap(([name, value]) => ['-i', `${name}=${value}`])
  const command = typed(['quorate', 'run', runbook, '-c', cluster, ...words])
  return { ...manualRemedy, kind: 'run', runbook, inputs: { ...inputs }, command }
}

/** Joins sentences, skipping empty ones. */
export const sentences = (...all: readonly (string | false | undefined)[]): string =>
  all.filter(Boolean).join(' ')

export interface ClusterDiagnosis {
  readonly members: readonly MemberStatus[]
  /** Most urgent first. */
  readonly findings: readonly Finding[]
  /** The checks that could not be completed. */
  readonly unknown: readonly string[]
}
