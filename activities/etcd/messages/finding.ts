import { z } from 'zod'

const text = z.string()

const remedy = z.strictObject({
  kind: z
    .enum(['run', 'shell', 'person'])
    .describe(
      '"run": start a runbook. "shell": run a command on a host. "person": somebody has to act first',
    ),
  runbook: text.describe('The runbook; "" if there is none'),
  inputs: z.record(text, text).describe('Its inputs as they are typed, without the cluster'),
  script: text.describe('For "shell": the command for root on the host'),
  command: text.describe('The command as it is typed; "" if there is none'),
  discards: z.enum(['nothing', 'member', 'writes']).describe('What the remedy gives up'),
  plan: z.enum(['accepted', 'unchecked']).describe('Whether the plan of the runbook was made and accepted'),
  text: text.describe('The remedy as a sentence; "" if the message of the finding has it'),
})

/** A finding in the output of an action. */
export const finding = z.strictObject({
  code: text.describe(
    'A stable name for what is wrong, such as "member-stopped". docs/findings.md lists all',
  ),
  severity: z.enum(['urgent', 'upkeep']).describe('"upkeep": the cluster is healthy in spite of it'),
  member: text.describe('The member that it is about; "" if it is about none'),
  host: text.describe('The host that it is about; "" if it is about none'),
  message: text.describe('What is wrong, as sentences'),
  evidence: z
    .array(
      z.strictObject({
        fact: text.describe('The name of the fact'),
        value: text.describe('What was observed'),
        at: text.describe('When it was observed or logged, in UTC'),
      }),
    )
    .describe('The facts that it rests on; never empty'),
  remedy: remedy.describe('What to do about it'),
  alternatives: z.array(remedy).describe('What to do if the plan of the remedy is refused, the best first'),
})

export type Finding = z.output<typeof finding>
export type FindingRemedy = z.output<typeof remedy>

export type Evidence = Readonly<Record<string, string | number | boolean | readonly string[] | undefined>>

/** The manual's entry for a code, and its message. A message can say only what the evidence has. */
export const message = <Facts extends Evidence>(means: string, say: (facts: Facts) => string) => ({
  means,
  say,
})

/** Joins the sentences that are there. */
export const sentences = (...all: readonly (string | false | undefined)[]): string =>
  all.filter(Boolean).join(' ')

export const list = (names: readonly string[]): string => names.join(', ')

/** Returns names with the form of a verb that fits their number. */
export const they = (names: readonly string[], one: string, several: string): string =>
  `${list(names)} ${names.length > 1 ? several : one}`
