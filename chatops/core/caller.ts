import { createHash } from 'node:crypto'
import type { Ability } from '../../dsl/policy/rules.ts'
import { canonicalName } from '../../dsl/policy/person.ts'
import { type ChatTarget, whyNotInChat } from '../../dsl/policy/chat-policy.ts'
import type { Gateway, GatewayParts } from './gateway-parts.ts'
import { type Message, plainMessage } from '../message/message.ts'
import { type ChatEvent, eventText } from './platform.ts'
import { auditRefusal } from './refusal-record.ts'

/** An enrolled user and the event they sent. */
export interface Caller {
  readonly event: ChatEvent
  /** The platform name and account ID, such as `matrix:@ada:example.org`. */
  readonly account: string
  readonly operator: string
}

export const accountOf = ({ platform }: Gateway, { by }: ChatEvent): string => `${platform.name}:${by.id}`

/**
 * Replies to an event in the room or thread it came from and returns the message ID. An event gets one reply per
 * `name`, even if it is handled again after a restart.
 */
export const reply = (
  { messenger }: Gateway,
  { id, place }: ChatEvent,
  message: Message | string,
  name = 'reply',
): Promise<string> =>
  messenger.post(`${id}/${name}`, place, typeof message === 'string' ? plainMessage(message) : message)

/** Records a refused event and replies with the reason. */
export async function refuse(gateway: Gateway, event: ChatEvent, why: string): Promise<void> {
  recordRefusal(gateway, event, why)
  gateway.metrics.refused()
  const account = accountOf(gateway, event)
  const operator = gateway.store.people.operatorOf(account)
  const recorded = auditRefusal(gateway, event, { by: operator ?? account, identity: account, why })
  // An account that is not enrolled gets one reply per minute, so that it cannot flood a room.
  const hash = createHash('sha256').update(account).digest('hex').slice(0, 16)
  const [key, urgency] =
    operator === undefined
      ? ([`refused/${hash}/${Math.floor(event.atMs / 60_000)}`, 'choice'] as const)
      : ([`${event.id}/refused`, 'answer'] as const)
  await gateway.messenger.post(key, event.place, plainMessage(`⛔ ${why}`), urgency)
  await recorded
}

export function recordRefusal(gateway: Gateway, event: ChatEvent, why: string): void {
  const { store, log } = gateway
  const account = accountOf(gateway, event)
  const operator = store.people.operatorOf(account)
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
export async function checkAllowed(
  gateway: Gateway,
  { event, operator }: Caller,
  ability: Ability,
  target: ChatTarget,
): Promise<boolean> {
  const why = (await readPermissions(gateway))(operator, ability, target)
  if (why !== undefined) await refuse(gateway, event, `${why} Nothing was changed.`)
  return why === undefined
}
