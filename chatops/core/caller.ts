import { createHash } from 'node:crypto'
import type { Ability } from '../../dsl/policy/rules.ts'
import { canonicalName } from '../../dsl/policy/person.ts'
import { type ChatTarget, whyNotInChat } from '../../dsl/policy/chat-policy.ts'
import type { Gateway, GatewayParts } from './gateway-parts.ts'
import { type Message, plainMessage } from '../message/message.ts'
import { type ChatEvent, eventText } from './platform.ts'
import { putRefusalOnRecord } from './refusal-record.ts'

/** An enrolled person and the event they sent. */
export interface Caller {
  readonly event: ChatEvent
  /** The platform and the id of the account there: `matrix:@ada:example.org`. */
  readonly account: string
  readonly operator: string
}

export const accountOf = ({ platform }: Gateway, { by }: ChatEvent): string => `${platform.name}:${by.id}`

/**
 * Answers an event where it was sent, and returns the id of the message. An event gets one answer per `name`, also
 * when it is handled again after a restart.
 */
export const reply = (
  { messenger }: Gateway,
  { id, place }: ChatEvent,
  message: Message | string,
  name = 'reply',
): Promise<string> =>
  messenger.post(`${id}/${name}`, place, typeof message === 'string' ? plainMessage(message) : message)

/** Records a refused event and answers with the reason. */
export async function refuse(gateway: Gateway, event: ChatEvent, why: string): Promise<void> {
  recordRefusal(gateway, event, why)
  gateway.metrics.refused()
  const account = accountOf(gateway, event)
  const operator = gateway.store.people.operatorOf(account)
  const recorded = putRefusalOnRecord(gateway, event, { by: operator ?? account, identity: account, why })
  // An account that is not enrolled gets one answer a minute, so that it cannot flood a room.
  const hash = createHash('sha256').update(account).digest('hex').slice(0, 16)
  const key =
    operator !== undefined ? `${event.id}/refused` : `refused/${hash}/${Math.floor(event.atMs / 60_000)}`
  await gateway.messenger.post(
    key,
    event.place,
    plainMessage(`⛔ ${why}`),
    operator === undefined ? 'choice' : 'answer',
  )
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

/** Reads the policy, and returns a function that says why it does not allow a person something. */
export async function readPermissions({ files }: Pick<GatewayParts, 'files'>) {
  const policy = await files.policy()
  // The rules under `chat` select by name only.
  const inventory = policy.allow && (await files.inventory())
  return (operator: string, ability: Ability, target: ChatTarget): string | undefined =>
    whyNotInChat(policy, canonicalName(operator, policy.aliases), ability, target, inventory)
}

/** Checks that the policy allows the caller this. If not, refuses the event and returns false. */
export async function checkAllowed(
  gateway: Gateway,
  { event, operator }: Caller,
  ability: Ability,
  target: ChatTarget,
): Promise<boolean> {
  const why = (await readPermissions(gateway))(operator, ability, target)
  if (why !== undefined) await refuse(gateway, event, `${why} Nothing was done.`)
  return why === undefined
}
