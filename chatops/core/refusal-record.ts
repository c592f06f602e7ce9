import { findRun } from '../../client/run.ts'
import { messageOf } from '../../dsl/util/text.ts'
import type { RefusedInChat } from '../../workflows/contract/notices.ts'
import { parse } from '../message/grammar.ts'
import type { Gateway } from './gateway-parts.ts'
import type { ChatEvent } from './platform.ts'

/** The maximum number of refusals that a run records. Sending more signals would only grow the run's history. */
const MOST_PER_RUN = 50
const sent = new Map<string, number>()

/** Records a decision that the gateway refused in the run's audit log. Ignores other events. Never throws. */
export async function auditRefusal(
  gateway: Gateway,
  event: ChatEvent,
  refusal: Pick<RefusedInChat, 'by' | 'identity' | 'why'>,
): Promise<void> {
  const { connection, platform, follower, log } = gateway
  const meant = decisionIn(gateway, event)
  if (meant === undefined) return
  try {
    const run = await findRun(connection, meant.run ?? follower.runIn(event.place))
    const count = (sent.get(run) ?? 0) + 1
    if (count > MOST_PER_RUN) return
    sent.set(run, count)
    const argument: RefusedInChat = { ...refusal, decision: meant.decision, door: `chat:${platform.name}` }
    await connection.ask(() => connection.client.workflow.getHandle(run).signal('refused', argument))
  } catch (error) {
    log(`Could not add the refusal to a run's audit log: ${messageOf(error)}`)
  }
}

function decisionIn(
  { platformStore, questions }: Gateway,
  event: ChatEvent,
): { readonly decision: string; readonly run: string | undefined } | undefined {
  if (event.kind === 'form') return undefined
  if (event.kind === 'choice') {
    const question = questions.get(platformStore.keyOf(event.message) ?? '')
    // An answered question is no longer stored, so the caller identifies the run by its thread.
    return event.word === 'yes' || event.word === 'no'
      ? undefined
      : { decision: event.word, run: question?.run }
  }
  const parsed = parse(event.text)
  if (!parsed.ok) return undefined
  const { command } = parsed
  if (command.kind === 'decide') return { decision: command.decision, run: command.run }
  return command.kind === 'cancel' ? { decision: 'cancel', run: command.run } : undefined
}
