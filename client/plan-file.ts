import { createHash } from 'node:crypto'
import { z } from 'zod'
import { canonicalText } from '../dsl/util/canonical.ts'
import { defined } from '../dsl/util/json.ts'
import type { PlanPin } from '../workflows/contract/run-api.ts'
import type { Plan } from '../workflows/contract/plan.ts'
import { orElse } from '../dsl/util/attempt.ts'
import { Rejected } from './errors.ts'

/** Formats a plan as JSON with its own sha256, so that any change is detected. */
export function planText(plan: Plan): string {
  return JSON.stringify({ sha256: digest(plan), ...plan }, null, 2)
}

/**
 * Parses the output of `planText`. Throws `Rejected` when the text is not a plan, was changed, or describes a refused
 * run.
 */
export function readPlan(text: string, file: string): { readonly plan: Plan; readonly pin: PlanPin } {
  const read = fileShape.safeParse(orElse(() => JSON.parse(text)))
  if (!read.success)
    throw new Rejected(`${file} is not a plan. Create one with \`quorate plan RUNBOOK … --out ${file}\`.`)
  const { sha256, ...rest } = read.data
  if (sha256 !== digest(rest))
    throw new Rejected(
      `${file} was modified after the plan was created. Nothing was started. Create a new plan.`,
    )
  const plan = z.custom<Plan>().parse(rest)
  if (plan.verdict.kind === 'refused')
    throw new Rejected(
      `The run planned in ${file} would be refused: ${plan.verdict.why} Nothing was started.`,
    )
  const { inventoryDigest, fingerprint, lock } = plan
  return { plan, pin: { sha256, ...defined({ fingerprint, inventoryDigest, lock: lock?.digest }) } }
}

const fileShape = z.looseObject({
  sha256: z.string(),
  format: z.literal(1),
  runbook: z.string(),
  hash: z.string(),
  given: z.record(z.string(), z.json()),
  verdict: z.looseObject({ kind: z.enum(['ready', 'refused']) }),
})

const digest = (plan: object): string => createHash('sha256').update(canonicalText(plan)).digest('hex')
