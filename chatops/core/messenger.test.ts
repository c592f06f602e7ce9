import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from '@jest/globals'
import { createMetrics } from './metrics.ts'
import { plainMessage, plainText } from '../message/message.ts'
import { Messenger } from './messenger.ts'
import { Misconfigured, type Platform, Unavailable } from './platform.ts'
import { type ChatStore, openChatStore } from './store.ts'

let directory: string
let store: ChatStore
let control: AbortController
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'quorate-messenger-'))
  store = openChatStore(join(directory, 'chatops.db'))
  control = new AbortController()
})
afterEach(() => {
  control.abort()
  store.close()
  rmSync(directory, { recursive: true })
})

const place = { room: 'ops' }

interface Sent {
  readonly text: string
  readonly again?: boolean
}

/** A messenger for a platform whose first requests fail with these errors. `onSent` is called after each request. */
function messengerWith(
  failures: Error[],
  onSent: () => void = () => undefined,
): { readonly messenger: Messenger; readonly sent: readonly Sent[] } {
  const sent: Sent[] = []
  const send = (request: Sent): void => {
    sent.push(request)
    const failure = failures.shift()
    if (failure !== undefined) throw failure
    onSent()
  }
  const platform: Platform = {
    name: 'matrix',
    rate: { burst: 1000, everyMs: 1 },
    capacity: { most: 1000, sizeOf: () => 1 },
    rooms: async () => [],
    listen: async () => undefined,
    post: async ({ message, again }) => {
      send({ text: plainText(message), again })
      return `$${sent.length}`
    },
    edit: async (_place, _id, message) => send({ text: plainText(message) }),
  }
  const messenger = new Messenger({
    platform,
    platformStore: store.platform('matrix'),
    metrics: createMetrics('matrix'),
    log: () => undefined,
    signal: control.signal,
    changeEveryMs: 50,
  })
  return { messenger, sent }
}

test('posts one message per key, and tells the platform that an earlier attempt may have worked', async () => {
  const limited = new Unavailable('too many requests', { retryAfterMs: 1 })
  const { messenger, sent } = messengerWith([limited, new Unavailable('gone')])
  const [first, second] = await Promise.all([
    messenger.post('k', place, plainMessage('a')),
    messenger.post('k', place, plainMessage('a')),
  ])
  expect(first).toBe(second)
  expect(await messenger.post('k', place, plainMessage('b'))).toBe(first)
  expect(sent).toEqual([
    { text: 'a', again: false },
    { text: 'a', again: false },
    { text: 'a', again: true },
  ])
})

test('after a crash during an attempt, the next one counts as repeated', async () => {
  store.platform('matrix').post('k')
  const { messenger, sent } = messengerWith([])
  await messenger.post('k', place, plainMessage('a'))
  expect(sent).toEqual([{ text: 'a', again: true }])
})

test('sends the last of several edits, also after the platform was unavailable', async () => {
  const { messenger, sent } = messengerWith([new Unavailable('gone', { retryAfterMs: 20 })])
  const changes = ['a', 'b', 'c'].map((text) => messenger.edit(place, '$1', plainMessage(text)))
  await Promise.all(changes)
  expect(sent.at(-1)).toEqual({ text: 'c' })
  expect(sent.length).toBeLessThanOrEqual(3)
})

test('does not send the same edit twice', async () => {
  const { messenger, sent } = messengerWith([])
  for (const text of ['a', 'a', 'b']) await messenger.edit(place, '$1', plainMessage(text))
  expect(sent).toEqual([{ text: 'a' }, { text: 'b' }])
})

test('sends an edit that comes at any moment after the one before was sent', async () => {
  const lasts = Array.from({ length: 20 }, async (_, ticks) => {
    let later: Promise<void> | undefined
    const { messenger, sent } = messengerWith([], () => {
      later ??= after(ticks).then(() => messenger.edit(place, '$1', plainMessage('b')))
    })
    await messenger.edit(place, '$1', plainMessage('a'))
    await later
    return sent.at(-1)?.text
  })
  expect(new Set(await Promise.all(lasts))).toEqual(new Set(['b']))
})

/** Resolves after this many turns of the microtask queue. */
async function after(ticks: number): Promise<void> {
  for (let tick = 0; tick < ticks; tick++) await Promise.resolve()
}

test('does not retry when a setting is wrong', async () => {
  const { messenger, sent } = messengerWith([new Misconfigured('not in the room')])
  await expect(messenger.post('k', place, plainMessage('a'))).rejects.toThrow('not in the room')
  expect(sent).toHaveLength(1)
})

test('stops retrying when the signal aborts', async () => {
  const { messenger } = messengerWith(Array.from({ length: 100 }, () => new Unavailable('gone')))
  const saying = messenger.post('k', place, plainMessage('a'))
  control.abort()
  await expect(saying).rejects.toThrow(/abort/i)
})
