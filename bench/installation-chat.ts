import { randomUUID } from 'node:crypto'
import { EventEmitter, once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Platform, PlatformHandlers } from '../chatops/core/platform.ts'
import { openChatStore } from '../chatops/core/store.ts'
import { type Message, plainText } from '../chatops/message/message.ts'
import { chatStoreFile } from '../cli/commands/chatops/people.ts'
import { serveChat } from '../cli/commands/chatops/serve.ts'
import { openQuestion } from './installation-runs.ts'
import type { Time } from './installation-timing.ts'
import type { Installation } from './installation-world.ts'

/** Times the real gateway, from a command to its answer, on a platform in memory that has no rate limit. */
export async function timeChat(installation: Installation, time: Time): Promise<void> {
  const { cluster, runs, person } = installation
  const environment = { ...installation.environment, QUORATE_CHATOPS_ANNOUNCE: 'off' }
  const store = openChatStore(chatStoreFile(environment))
  store.people.enrol(store.people.offer('bench', Date.now() + 60_000), 'matrix:bench')
  store.close()
  const { platform, listening, ask } = createRoom()
  const stop = new AbortController()
  const served = serveChat(platform, { environment, say: console.error, ready: Boolean, signal: stop.signal })
  try {
    await Promise.race([listening, served])
    const asking = await openQuestion(person, cluster)
    const commands = {
      help: 'help',
      runbooks: 'runbooks',
      runs: 'runs',
      'runs on CLUSTER': `runs on ${cluster}`,
      recoveries: 'recoveries',
      summary: 'summary',
      'details RUN': `details ${runs.recovery}`,
      'show RUN': `show ${runs.restart}`,
      'status CLUSTER': `status ${cluster}`,
      'plan RUNBOOK': `plan etcd-backup on ${cluster}`,
      'cancel RUN': `cancel ${(await openQuestion(person, cluster)).id}`,
    }
    for (const [name, text] of Object.entries(commands)) await time(`Chat: \`${name}\``, () => ask(text))
    // The bot refuses the first approval, and shows the question instead.
    await ask(`approve ${asking.id}`).catch(() => sleep(1000))
    await time('Chat: `approve RUN`', () => ask(`approve ${asking.id}`))
  } finally {
    stop.abort()
    await served
  }
}

/** Each command has its own thread, so that a late message is not taken for the answer to the next one. */
function createRoom() {
  const events = new EventEmitter()
  let handlers: PlatformHandlers | undefined
  const show = (thread: string | undefined, message: Message): void => {
    const text = plainText(message)
    if (!text.startsWith('⏳')) events.emit(thread ?? '', text)
  }
  const platform: Platform = {
    name: 'matrix',
    rate: { burst: 1000, everyMs: 1 },
    capacity: { most: Infinity, sizeOf: () => 1 },
    rooms: async () => ['ops'],
    async listen(given, _since, signal) {
      handlers = given
      given.listening()
      events.emit('listening')
      await once(signal, 'abort')
    },
    async post({ key, place, message }) {
      show(place.thread, message)
      return key
    },
    edit: async (place, _id, message) => show(place.thread, message),
  }
  async function ask(text: string): Promise<void> {
    const id = randomUUID()
    const answered = once(events, id, { signal: AbortSignal.timeout(120_000) })
    const place = { room: 'ops', thread: id }
    await handlers?.hear([
      { kind: 'text', id, place, by: { id: 'bench' }, atMs: Date.now(), text, addressed: true },
    ])
    const [answer] = await answered
    if (String(answer).startsWith('⛔')) throw new Error(`${text}: ${answer}`)
  }
  return { platform, listening: once(events, 'listening'), ask }
}
