import { z } from 'zod'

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

export type Evidence = Readonly<Record<string, string | number | boolean | readonly string[] | undefined>>

/** Defines the documentation and the message for a finding code. The message can only use facts from the evidence. */
export const message = <Facts extends Evidence>(means: string, say: (facts: Facts) => string) => ({
  means,
  say,
})

/** Joins sentences, skipping empty ones. */
export const sentences = (...all: readonly (string | false | undefined)[]): string =>
  all.filter(Boolean).join(' ')

export const list = (names: readonly string[]): string => names.join(', ')

/** Returns the names followed by the singular or plural form of a verb. */
export const they = (names: readonly string[], one: string, several: string): string =>
  `${list(names)} ${names.length > 1 ? several : one}`
