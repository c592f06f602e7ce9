import { defineSignal, setHandler } from '@temporalio/workflow'
import { recordOf } from '../../dsl/util/json.ts'
import { shortened } from '../../dsl/util/text.ts'
import { decisionNames } from '../../dsl/policy/decision-names.ts'
import type { RunSession } from './run-session.ts'

/** Anybody in a room can cause a refusal, so they must not use up the refusals that a run accepts. */
const mostRefusals = 50

/** Puts decisions on record that the chat bot has refused itself. The signal's argument is a `RefusedInChat`. */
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
    description: 'For the chat bot: records a decision that it refused.',
  })
}
