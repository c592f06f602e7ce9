import { canonicalText } from '../util/canonical.ts'
import type { DecisionName } from './decision-names.ts'
import type { Json } from '../util/json.ts'

/** The content of a signature. */
export interface SignedDecision {
  /** The workflow ID, and the run ID of the first execution. */
  readonly run: { readonly id: string; readonly key: string }
  readonly decision: DecisionName
  /** The ID of the update. Temporal accepts each ID only once, which prevents replays. */
  readonly update: string
  /** The signer's name in the policy. */
  readonly signer: string
  readonly atMs: number
  /** The argument of the update. */
  readonly argument: object
}

/** The text that the client signs and the run verifies: canonical JSON in ASCII, without empty fields of the argument. */
export function signedText({ run, decision, update, signer, atMs, argument }: SignedDecision): string {
  const fields = Object.entries(argument).filter(
    (entry): entry is [string, Json] =>
      entry[0] !== 'signature' && entry[1] !== undefined && entry[1] !== null && entry[1] !== '',
  )
  const text = canonicalText({
    format: 'quorate-decision/1',
    run: { id: run.id, key: run.key },
    decision,
    update,
    signer,
    atMs,
    argument: Object.fromEntries(fields),
  })
  return text.replaceAll(/[^ -~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)
}
