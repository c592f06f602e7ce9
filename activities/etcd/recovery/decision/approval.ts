import { z } from 'zod'
import { consequenceList } from '../../../common/consequence-schema.ts'
import { isRestoring, wayOf } from './decision.ts'
import { evidenceText } from './evidence-text.ts'
import { entryCounts } from './loss.ts'
import { listConsequences } from './question.ts'
import type { Revised } from './revise.ts'
import { isCutShort } from './warnings.ts'

/** When a recovery asks, and about what. */

export const approval = z.strictObject({
  name: z.string().describe('What is asked for'),
  consequences: consequenceList,
  evidence: z.string().describe('The hosts, and the copies that were not chosen'),
  announced: z
    .array(z.string())
    .describe('The codes of the changes and risks in the first form of the question'),
  asksFirst: z.boolean().describe('True if nothing may be prepared before the approval'),
  asksEarly: z
    .boolean()
    .describe('True if a manifest has the figures, so that the approver can read during the preparation'),
  isApproved: z.boolean().describe('True if an approval in advance covers this decision'),
  isAsAnnounced: z.boolean().describe('True if the run has asked first, and has found nothing worse since'),
})

/** Nobody can have meant to approve these without seeing them. */
const neverInAdvance: ReadonlySet<string> = new Set([
  'foreign-backup',
  'other-members',
  'auth-disabled',
  'no-hash',
  'revision-goes-back',
  'patroni-absent',
  'cut-short',
])

const names = {
  start: 'start the members',
  survivor: 'recover from a survivor',
  snapshot: 'recover from a snapshot',
}

export function approvalFor(now: Revised, announced?: readonly string[]): z.output<typeof approval> {
  const { request, source, situation, stopsFirst, loss } = now
  const consequences = listConsequences(now)
  const risks = [
    ...consequences.flatMap(({ kind, code }) => (['change', 'warning', 'loss'].includes(kind) ? code : [])),
    ...(loss.kind === 'none' ? [] : ['some-loss']),
    ...(source.kind === 'survivor' && entryCounts(source, now.survey)?.dropped ? ['log-cut'] : []),
    ...(isRestoring(now) && isCutShort(now) ? ['cut-short'] : []),
  ]
  const isOffered = request.approved && situation !== 'replace'
  // Only its data has the figures of a snapshot without a manifest.
  const isBlind = source.kind === 'backup' && source.takenAt === undefined
  const asksFirst =
    source.kind === 'start' || (!request.prepare && !isBlind) || (situation === 'replace' && stopsFirst)
  return {
    name: request.point
      ? 'undo all later writes'
      : situation === 'serving'
        ? 'start the control plane'
        : names[wayOf(source)],
    consequences,
    evidence: evidenceText(now),
    announced: [...(announced ?? risks)],
    asksFirst,
    asksEarly: !asksFirst && !stopsFirst && !isOffered && !isBlind && !request.point,
    isApproved: isOffered && !risks.some((code) => neverInAdvance.has(code)),
    isAsAnnounced: asksFirst && announced !== undefined && risks.every((code) => announced.includes(code)),
  }
}
