import { momentText } from '../../dsl/util/duration.ts'
import { code, item, type Line, linesOf, strong, text, title, withCode } from '../../views/run/lines.ts'
import { botCommand, type Message } from './message.ts'
import { reportSpan } from './run-message.ts'

/** A recovery in the words of the audit log's own lists. */
export interface PastRecovery {
  readonly id: string
  readonly beganMs: number
  readonly cluster: string
  readonly kind: string
  readonly outcome: string
  /** `altered` if the run's record has been tampered with, and `unverified` if that cannot be ruled out. */
  readonly trust: 'intact' | 'altered' | 'unverified'
  readonly flags: readonly string[]
  readonly requester: string
  readonly approvers: string
  readonly reason: string
  readonly summary: string
  readonly outage: Readonly<Record<'short' | 'long', string>>
  readonly lost: Readonly<Record<'short' | 'long', string>>
}

export interface FoundRecoveries {
  readonly recoveries: readonly PastRecovery[]
  readonly hasMore: boolean
  /** Says that the list may lack runs, or is "". */
  readonly unchecked: string
}

export function recoveriesMessage(
  { recoveries, hasMore, unchecked }: FoundRecoveries,
  cluster: string | undefined,
  page: number,
): Message {
  const which = `${cluster ? ` of ${cluster}` : ''}${page > 1 ? `, page ${page}` : ''}`
  const example = recoveries.find(({ trust }) => trust !== 'altered')
  return {
    lines: linesOf(
      recoveries.length > 0
        ? title(`Recoveries${which}`)
        : text(`The audit log has no recoveries${which} that you can view.`),
      recoveries.map(recoveryLine),
      unchecked !== '' && text(`⚠️ ${unchecked}`),
      example && text('For a summary: ', botCommand('summary', example.id)),
      hasMore && text('There are older recoveries: ', botCommand('recoveries', cluster, `page ${page + 1}`)),
    ),
  }
}

/** The figures of an altered run may be forged, so they are left out. */
function recoveryLine({ id, beganMs, kind, outcome, trust, flags, outage, lost }: PastRecovery): Line {
  if (trust === 'altered') return { ...item(code(id), ` ${altered}`), tone: 'bad' }
  const figures = ` ${momentText(beganMs)}: ${kind}, ${outcome}, outage ${outage.short}, lost ${lost.short}`
  return item(
    ...(trust === 'unverified' ? ['⚠️ '] : []),
    code(id),
    ...(flags.length > 0 ? [strong(` (${flags.join(', ')})`)] : []),
    figures,
  )
}

const altered = 'ALTERED: its record has been modified or removed. See `quorate audit verify`.'

export function summaryMessage(recovery: PastRecovery, auditUrl: string | undefined): Message {
  const { id, beganMs, cluster, kind, outcome, trust, flags, summary } = recovery
  const verify = code('quorate audit verify')
  if (trust === 'altered') return { lines: [recoveryLine(recovery)] }
  const facts = {
    'Write outage': recovery.outage.long,
    Lost: recovery.lost.long,
    'Requested by': recovery.requester,
    Reason: recovery.reason,
    'Approved by': recovery.approvers,
    Flags: flags.join(', '),
  }
  return {
    lines: linesOf(
      trust === 'unverified' && text(strong('⚠️ This record could not be verified. Check it with '), verify),
      title(`${kind}${cluster && ` (${cluster})`}, ${momentText(beganMs)}: ${outcome}`),
      summary !== '' && text(...withCode(summary)),
      Object.entries(facts).flatMap(([name, value]) =>
        value === '' ? [] : item(strong(name), `: ${value}`),
      ),
      text(code(id), '  ', reportSpan(id, auditUrl)),
    ),
  }
}
