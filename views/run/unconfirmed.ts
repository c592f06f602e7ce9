import { decisionText } from '../../dsl/policy/decision-names.ts'
import { asOwner, confirmCommand } from '../../dsl/policy/owner.ts'
import { identityText } from '../../dsl/policy/person.ts'
import { afterColon, shortened } from '../../dsl/util/text.ts'
import type { RunStatus, UnconfirmedDecision } from '../../workflows/contract/run-api.ts'
import { type Line, toned } from './lines.ts'

/** `ada (unverified) sent "approve" without a signature: the disk is replaced` */
export function unconfirmedText({ decision, value, by, comment }: UnconfirmedDecision): string {
  const sent = decisionText(decision, value === undefined ? undefined : JSON.stringify(value))
  return `${identityText({ by })} sent ${sent} without a signature${afterColon(shortened(comment, 200))}`
}

/** Describes the decisions that wait for the worker's owner, each with the command that confirms it. */
export const unconfirmedLines = ({
  run,
  unconfirmed = [],
}: Partial<Pick<RunStatus, 'run' | 'unconfirmed'>>): readonly Line[] =>
  unconfirmed.map((one) =>
    toned('warn', `${unconfirmedText(one)}. The owner confirms it in the console, or ${asOwner}: `, {
      kind: 'code',
      text: confirmCommand(run?.id ?? '', '--decision', one.number),
    }),
  )
