import { defineSignal, setHandler } from '@temporalio/workflow'
import { recordOf } from '../../dsl/util/json.ts'
import { shortened } from '../../dsl/util/text.ts'
import { decisionNames } from '../../dsl/policy/decision-names.ts'
import type { RunSession } from './run-session.ts'

/** A lower limit for chat refusals. Anyone in a room can trigger them, so they must not use up the run's limit. */
const mostRefusals = 50

/** Writes decisions refused by the chat bot itself to the audit log. The signal's argument is a `RefusedInChat`. */
export function openChatRefusals(session: RunSession): void {
  const note = (raw: unknown): void => {
    const fields = recordOf(raw)
    const text = (name: string): string =>
      typeof fields[name] === 'string' ? shortened(fields[name], 300) : ''
    const decision = [...decisionNames, 'cancel' as const].find((name) => name === fields['decision'])
    if (decision === undefined || session.journal.refused >= mostRefusals) return
    const { failure, ask } = session.waiting ?? {}
    session.note({
      kind: 'decision',
      decision,
      outcome: 'refused',
      by: text('by'),
      identity: text('identity'),
      door: text('door'),
      why: text('why'),
      comment: '',
      update: '',
      ...(failure !== undefined && ask !== undefined && { step: failure.step, ask }),
    })
  }
  setHandler(defineSignal<[unknown]>('refused'), note, {
    description: 'Used by the chat bot to record a decision that it refused.',
  })
}
