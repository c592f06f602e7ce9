import { createHash } from 'node:crypto'
import type { Ability } from '../../dsl/policy/rules.ts'
import { canonicalName } from '../../dsl/policy/person.ts'
import { type ChatTarget, whyNotInChat } from '../../dsl/policy/chat-policy.ts'
import type { Gateway, GatewayParts } from './gateway-parts.ts'
import { type Message, pagesOf, plainMessage } from '../message/message.ts'
import type { Urgency } from './pacer.ts'
import { type ChatEvent, eventText } from './platform.ts'
import { auditRefusal } from './refusal-record.ts'

/** An event that the gateway is handling. */
export interface Exchange extends Gateway {
  readonly event: ChatEvent
  /** The sender's platform name and account ID, such as `matrix:@ada:example.org`. */
  readonly account: string
  /** Undefined if the account is not enrolled. */
  readonly operator: string | undefined
}

/** An exchange with an enrolled user. */
export type Caller = Exchange & { readonly operator: string }

/**
 * Replies to an event in the room or thread it came from and returns the message ID. An event gets one reply per
 * `name`, even if it is handled again after a restart.
 */
export const reply = (
  { messenger, event }: Exchange,
  message: Message | string,
  name = 'reply',
  urgency: Urgency = 'answer',
): Promise<string> =>
  messenger.post(
    `${event.id}/${name}`,
    event.place,
    typeof message === 'string' ? plainMessage(message) : message,
    urgency,
  )

/** Replies with as many messages as the text needs. */
export async function replyInFull(exchange: Exchange, message: Message): Promise<void> {
  for (const [at, page] of pagesOf(message, exchange.platform.capacity).entries())
    await reply(exchange, page, at === 0 ? 'reply' : `reply/${at + 1}`)
}

/** Tells a user what became of their decision, before anything else is sent. */
export const acknowledge = (exchange: Exchange, outcome: string): Promise<string> =>
  reply(exchange, outcome, 'reply', 'decision')

/** Records a refused event and replies with the reason. */
export async function refuse(exchange: Exchange, why: string): Promise<void> {
  const { event, account, operator, messenger, metrics } = exchange
  recordRefusal(exchange, why)
  metrics.refused()
  const recorded = auditRefusal(exchange, event, { by: operator ?? account, identity: account, why })
  // An account that is not enrolled gets one reply per minute, so that it cannot flood a room.
  const hash = createHash('sha256').update(account).digest('hex').slice(0, 16)
  const [key, urgency] =
    operator === undefined
      ? ([`refused/${hash}/${Math.floor(event.atMs / 60_000)}`, 'news'] as const)
      : ([`${event.id}/refused`, 'answer'] as const)
  await messenger.post(key, event.place, plainMessage(`⛔ ${why}`), urgency)
  await recorded
}

export function recordRefusal({ store, log, event, account, operator }: Exchange, why: string): void {
  const { atMs, place } = event
  const text = eventText(event)
  store.people.refused({ atMs, account, place, text, why, operator })
  log(`Refused ${JSON.stringify(text)} from ${account}: ${why}`)
}

/**
 * Reads the policy and returns a permission check. The check returns the reason for denying a user's request, or
 * undefined if the request is allowed.
 */
export async function readPermissions({ files }: Pick<GatewayParts, 'files'>) {
  const policy = await files.policy()
  // Rules under `chat` match by name only.
  const inventory = policy.allow && (await files.inventory())
  return (operator: string, ability: Ability, target: ChatTarget): string | undefined =>
    whyNotInChat(policy, canonicalName(operator, policy.aliases), ability, target, inventory)
}

/** Checks the caller's permission against the policy. If it is denied, refuses the event and returns false. */
export async function checkAllowed(caller: Caller, ability: Ability, target: ChatTarget): Promise<boolean> {
  const why = (await readPermissions(caller))(caller.operator, ability, target)
  if (why !== undefined) await refuse(caller, `${why} Nothing was changed.`)
  return why === undefined
}
