import type { Consequence } from '../../dsl/program/consequence.ts'
import { everyStep } from '../../dsl/program/every-step.ts'
import { covers } from '../../dsl/program/harm.ts'
import type { Program, Step } from '../../dsl/program/program.ts'
import { shortened } from '../../dsl/util/text.ts'
import { longForm } from '../../views/run/consequences.ts'
import type { Approval, Waiting } from '../contract/ports.ts'
import type { EarlierApproval, EarlierApprovals } from '../contract/scheduled-run.ts'
import { type Parties, whyNotEnough } from '../decisions/who-may.ts'

/** Decides which questions of a scheduled run were answered before it started. */

export const stepAt = ({ steps }: Pick<Program, 'steps'>, path: string): Step | undefined =>
  everyStep(steps).find(({ key }) => key === path.replaceAll(/\[[^\]]*\]/g, ''))

export const isAboutLoss = ({ harm, consequences = [] }: Pick<Approval, 'harm' | 'consequences'>): boolean =>
  harm?.kind === 'data-loss' || consequences.some(({ kind }) => kind === 'loss')

/** `use` identifies the question in `EarlierApprovals.used`. */
export type EarlierAnswer =
  | { readonly kind: 'approved'; readonly approval: EarlierApproval; readonly use: string }
  | { readonly kind: 'changed'; readonly note: string }

export function earlierAnswerTo(
  { approval: asked, failure, rollingBack }: Waiting,
  { given, used }: EarlierApprovals,
  program: Pick<Program, 'steps'>,
  parties: Parties,
): EarlierAnswer | undefined {
  if (!asked || rollingBack || isAboutLoss(asked)) return undefined
  const { manual, answer, overrides, request, edit, harm } = asked
  if (manual || answer || overrides !== undefined || request || edit) return undefined
  // An action asks only because the policy requires an approval for its impact.
  const isOwn = stepAt(program, failure.step)?.kind !== 'uses'
  const use = isOwn ? `step ${failure.step}` : `impact ${harm?.kind}`
  const approval = given.find(({ step, terms }) =>
    isOwn ? step === failure.step : harm && terms.harm && covers(terms.harm, harm),
  )
  if (approval === undefined || used.includes(use)) return undefined
  const why =
    (isOwn ? whatIsNew(asked, approval) : undefined) ?? whyNotEnough(approval.approvers, asked, parties)
  if (why === undefined) return { kind: 'approved', approval, use }
  return { kind: 'changed', note: `The approval from before the start does not apply. ${why}` }
}

function whatIsNew({ harm, consequences, message }: Approval, { terms, shown }: EarlierApproval) {
  if (harm && !(terms.harm && covers(terms.harm, harm))) return 'The impact is greater now.'
  if (!consequences?.length || !shown?.consequences)
    return message.trim() === shown?.message.trim() ? undefined : 'The question has changed.'
  const isShown = ({ kind, code, text }: Consequence) =>
    kind === 'note' ||
    shown.consequences?.some((one) => one.kind === kind && (code ? one.code === code : one.text === text))
  const fresh = consequences.filter((one) => !isShown(one))
  return fresh.length === 0 ? undefined : `This is new: ${shortened(longForm(fresh).join(' '), 500)}`
}
