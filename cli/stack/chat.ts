import { appendFileSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { openChatStore } from '../../chatops/core/store.ts'
import { matrixPlatform } from '../../chatops/matrix/platform.ts'
import { openSigningKey } from '../../client/signing.ts'
import { messageOf } from '../../dsl/util/text.ts'
import { findSynapse } from '../../lab/programs/synapse-program.ts'
import { startSynapse } from '../../lab/synapse.ts'
import { chatStoreFile } from '../commands/chatops/people.ts'
import { serveChat } from '../commands/chatops/serve.ts'
import type { UpChat } from '../home.ts'

const people = ['ada', 'grace'] as const

/** Returns a policy that accepts decisions from the bot, the CLI and the Temporal UI, as docs/how-to/chatops.md recommends. */
const policyWith = (key: string): string => `roles:
  operator: [${people.join(', ')}]
signers:
  chat: { key: '${key}' }
unsigned: accept
requesterApproves: true
chat:
  operator: { clusters: '*', may: [look, plan, run, decide] }
`

/** Empties the directory and writes a key and a policy to it. Returns the environment variables that point to them. */
export function prepareChat(directory: string) {
  rmSync(directory, { recursive: true, force: true })
  mkdirSync(directory, { recursive: true })
  const [policy, key] = [join(directory, 'policy.yaml'), join(directory, 'chatops.pem')]
  writeFileSync(policy, policyWith(openSigningKey(key, 'chat').publicKey))
  return { QUORATE_POLICY: policy, QUORATE_KEY: key, QUORATE_STATE: directory }
}

export type StackChat = Awaited<ReturnType<typeof startChat>>

/** Starts Synapse with a room, two enrolled users and the bot. `environment` includes the result of `prepareChat`. */
export async function startChat(
  directory: string,
  environment: NodeJS.ProcessEnv,
  say: (line: string) => void,
) {
  const program = await findSynapse(say)
  const server = await startSynapse({ program, directory: join(directory, 'synapse') })
  const stopping = new AbortController()
  let served: Promise<void> | undefined
  const stop = async (): Promise<void> => {
    stopping.abort()
    await served?.catch(() => undefined)
    await server.stop()
  }
  try {
    const bot = await server.register('quorate')
    const accounts = await Promise.all(
      people.map(async (name) => [name, await server.register(name)] as const),
    )
    const room = await server.createRoom(
      'ops',
      bot,
      accounts.map(([, account]) => account),
    )
    const store = openChatStore(chatStoreFile(environment))
    for (const [name, { userId }] of accounts)
      store.people.enrol(store.people.offer(name, Date.now() + 60_000), `matrix:${userId}`)
    store.close()
    const log = (line: string): void => appendFileSync(join(directory, 'bot.log'), `${line}\n`)
    const platform = matrixPlatform(
      { server: server.address, token: bot.token, rooms: [room], trust: [] },
      log,
    )
    await new Promise<void>((resolve, reject) => {
      served = serveChat(platform, { environment, say: log, ready: () => resolve(), signal: stopping.signal })
      served.catch((error: unknown) => {
        say(`The chat bot stopped: ${messageOf(error)}`)
        reject(error)
      })
    })
    return {
      up: {
        server: server.address,
        room,
        bot: bot.userId,
        state: directory,
        people: Object.fromEntries(accounts),
      } satisfies UpChat,
      stop,
    }
  } catch (error) {
    await stop()
    throw error
  }
}
