import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { People } from '../../../chatops/core/people.ts'
import { closeAfter } from '../../../dsl/util/attempt.ts'
import { durationText, iso } from '../../../dsl/util/duration.ts'
import { listed } from '../../../dsl/util/near.ts'
import { type Command, type Invocation, UsageError, setting } from '../../command.ts'
import { limitOf, positiveDurationOf } from '../../flag-values.ts'
import { joinedUp, persistentStateDirectory } from '../../home.ts'
import { printList } from '../../view/table.ts'

/** Returns the path of the database shared by the gateways on this machine. */
export const chatStoreFile = (environment: NodeJS.ProcessEnv): string =>
  join(
    setting(environment, 'QUORATE_STATE') ??
      joinedUp(environment)?.chat?.state ??
      persistentStateDirectory(environment),
    'chatops.db',
  )

/** Creates the `run` function of a command that works on the enrolled users. It refuses a database that no bot uses. */
const withPeople =
  (use: (people: People, invocation: Invocation) => Promise<void>): Command['run'] =>
  async (invocation) => {
    const { openChatStore } = await import('../../../chatops/core/store.ts')
    const file = chatStoreFile(invocation.environment)
    const unused = new UsageError(
      `No chat bot has used ${file}. Start the bot first, and run this command on its machine with its QUORATE_STATE or QUORATE_HOME. Nothing was changed.`,
    )
    if (!existsSync(file)) throw unused
    await closeAfter(openChatStore(file), ({ people, hasServed }) =>
      hasServed() ? use(people, invocation) : Promise.reject(unused),
    )
  }

export const enrol: Command = {
  name: 'chatops enrol',
  usage: 'NAME [--within 15m]',
  summary: 'create a code that links a chat account to the operator NAME',
  details: `The first account that sends "enrol CODE" to the bot is linked to NAME, so give the code only to that user. The code can be used only once.
NAME must have a role in the policy. Run this command on the bot's machine, with the bot's QUORATE_STATE or QUORATE_HOME.`,
  flags: { within: { value: 'TIME', help: 'how long the code is valid (default 15m)' } },
  positionals: { min: 1, max: 1 },
  run: withPeople(async (people, { positionals: [name = ''], flags, terminal, environment, print }) => {
    const withinMs = positiveDurationOf('--within', flags.text('within') ?? '15m')
    await requireKnown(name, environment)
    const untilMs = Date.now() + withinMs
    const code = people.offer(name, untilMs)
    print({ operator: name, code, until: iso(untilMs) }, `enrol ${code}`)
    terminal.err(
      `${name} must send this within ${durationText(withinMs)}, from their own account, to the bot that uses ${chatStoreFile(environment)}.`,
    )
  }),
}

/** Throws `UsageError` if the name has no role in the policy, which usually means that it is misspelled. */
async function requireKnown(name: string, environment: NodeJS.ProcessEnv): Promise<void> {
  const { loadPolicy } = await import('../../../worker/settings/policy.ts')
  const policy = await loadPolicy(setting(environment, 'QUORATE_POLICY'))
  if (policy === undefined) return
  const known = [...new Set(Object.values(policy.roles).flat())]
  if (known.includes(name)) return
  throw new UsageError(
    `"${name}" has no role in the policy. Available: ${listed(known, 12)}. No code was created.`,
  )
}

export const forget: Command = {
  name: 'chatops forget',
  usage: 'NAME | ACCOUNT',
  summary: 'remove the link between a chat account and an operator',
  details: 'With NAME, unlinks all accounts of that operator. Run `quorate chatops people` to list them.',
  positionals: { min: 1, max: 1 },
  run: withPeople(async (people, { positionals: [who = ''], print }) => {
    const removed = people.remove(who)
    if (removed === 0)
      throw new UsageError(
        `Unknown operator or account "${who}". Run \`quorate chatops people\` to list them.`,
      )
    print({ who, removed }, `${removed} removed.`)
  }),
}

export const people: Command = {
  name: 'chatops people',
  summary: 'list the chat accounts and their operators',
  run: withPeople(async (enrolled, invocation) => {
    const all = enrolled.all().map(({ sinceMs, ...one }) => ({ ...one, since: iso(sinceMs) }))
    const head = ['OPERATOR', 'ACCOUNT', 'SINCE']
    const rows = all.map(({ operator, account, since }) => [operator, account, since.slice(0, 16)])
    const none = 'No accounts are enrolled yet. Create a code with `quorate chatops enrol NAME`.'
    printList(invocation, { json: all, head, rows, none }, Infinity)
  }),
}

export const refused: Command = {
  name: 'chatops refused',
  usage: '[--limit N]',
  summary: 'list rejected chat requests, newest first',
  flags: { limit: { value: 'N', help: 'the maximum number of requests (default 50)' } },
  run: withPeople(async (enrolled, invocation) => {
    const limit = limitOf(invocation.flags, 50)
    const found = enrolled.attempts(limit + 1)
    const attempts = found.slice(0, limit).map(({ atMs, ...one }) => ({ at: iso(atMs), ...one }))
    printList(invocation, {
      json: attempts,
      head: ['TIME', 'ACCOUNT', 'MESSAGE', 'REASON'],
      rows: attempts.map(({ at, account, text, why }) => [
        at.slice(0, 19),
        account,
        JSON.stringify(text),
        why,
      ]),
      none: 'No requests have been rejected.',
    })
    if (found.length > limit) invocation.terminal.err('Older requests are not shown. Raise --limit.')
  }),
}
