import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { openSigningKey } from '../../client/signing.ts'
import { until } from '../support/until.ts'
import {
  type ServerProcess,
  serverProcess,
  startWorld,
  type World,
  type WorldOptions,
} from '../support/world.ts'
import type { BotMessage, Stage } from './stage.ts'

const root = resolve(__dirname, '../..')

/** A runbook that moves a member after an approval. */
const consentedMove = `runbook: 1
name: move-with-consent
title: Move a member once somebody else agrees
inputs:
  cluster: { type: cluster, description: The cluster }
  member: { type: member, description: The member to move }
  to: { type: host, description: The host it goes to }
cluster: \${{ inputs.cluster }}
steps:
  - id: consent
    name: agree to the move
    approve:
      message: 'Move **\${{ inputs.member }}** to \${{ inputs.to }}?'
      by: operator
  - id: move
    call: etcd-migrate-node
    with: { cluster: '\${{ inputs.cluster }}', member: '\${{ inputs.member }}', to: '\${{ inputs.to }}' }
outputs:
  moved: \${{ inputs.member }} to \${{ inputs.to }}
`

/** A runbook that changes almost nothing and asks for an approval. */
export const askOnly = `runbook: 1
name: ask-only
title: Ask, and do little
inputs:
  cluster: { type: cluster, description: The cluster }
  note: { type: string, description: What it is about, default: nothing }
cluster: \${{ inputs.cluster }}
steps:
  - id: compact
    uses: etcd.compact
    with: { cluster: '\${{ inputs.cluster }}', keep: 100000 }
  - id: consent
    name: agree
    approve:
      message: 'About \${{ inputs.note }}: go on?'
      by: operator
outputs:
  by: \${{ steps.consent.by }}
`

const askValue = `runbook: 1
name: ask-value
title: Ask for a value
steps:
  - id: count
    ask: { message: How many?, type: integer, max: 5, by: operator, remind: 2s }
outputs:
  count: \${{ steps.count.answer }}
`

export interface ChatWorld extends World {
  readonly runbooks: string
  readonly policy: string
  /** Returns the path of a user's signing key. The policy contains the public keys. */
  keyOf(person: string): string
}

/** Starts a cluster and a worker whose policy accepts decisions signed by the gateway or by grace. */
export async function startChatWorld({ settings, ...options }: WorldOptions = {}): Promise<ChatWorld> {
  const directory = join(root, '.quorate', `chat-${process.pid}`)
  mkdirSync(join(directory, 'runbooks'), { recursive: true })
  const policy = join(directory, 'policy.yaml')
  const keyOf = (name: string): string => join(directory, `${name}.pem`)
  const publicOf = (name: string): string => openSigningKey(keyOf(name), name).publicKey
  writeFileSync(join(directory, 'runbooks/move-with-consent.yaml'), consentedMove)
  writeFileSync(join(directory, 'runbooks/ask-only.yaml'), askOnly)
  writeFileSync(join(directory, 'runbooks/ask-value.yaml'), askValue)
  writeFileSync(
    policy,
    `roles: { operator: [ada, grace], viewer: [bob] }
signers:
  gateway: { key: '${publicOf('gateway')}' }
  grace: { key: '${publicOf('grace')}', people: [grace] }
chat:
  operator: { clusters: demo, may: [look, plan, run, decide] }
  viewer: { clusters: '*', may: [look] }
`,
  )
  const world = await startWorld({
    ...options,
    settings: { QUORATE_RUNBOOKS: join(directory, 'runbooks'), QUORATE_POLICY: policy, ...settings },
  })
  return {
    ...world,
    policy,
    keyOf,
    runbooks: join(directory, 'runbooks'),
    async close() {
      await world.close()
      rmSync(directory, { recursive: true, force: true })
    },
  }
}

export interface Bot extends ServerProcess {
  /** Returns the output of the process. */
  log(): string
}

/** Returns the `quorate chatops PLATFORM` process. */
export function botOf(world: ChatWorld, { platform, settings }: Stage, checkout = root): Bot {
  const logFile = join(world.directory, `${platform}.log`)
  const bot = serverProcess({
    what: 'gateway',
    command: [join(checkout, 'cli/bootstrap.mjs'), 'chatops', platform],
    environment: { ...world.environment, ...settings, QUORATE_KEY: world.keyOf('gateway') },
    logFile,
    ready: /Ready/,
  })
  return { ...bot, log: () => readFileSync(logFile, 'utf8') }
}

/**
 * Waits for a bot message that matches `pattern` and offers the choice `offers`. Ignores messages whose IDs are
 * in `after`. On a busy machine, Matrix shows the choices some time after the text.
 */
export async function heardFrom(
  stage: Stage,
  pattern: RegExp,
  {
    after = new Set<string>(),
    offers,
    // Shorter than the test timeout, so that a failure shows what the bot has said.
    timeoutMs = 60_000,
  }: { after?: ReadonlySet<string>; offers?: string; timeoutMs?: number } = {},
): Promise<BotMessage> {
  let found: BotMessage | undefined
  let last: readonly BotMessage[] = []
  await until(
    `the bot to say ${String(pattern)}`,
    async () => {
      last = await stage.said()
      found = last.find(
        ({ id, text, choices }) =>
          !after.has(id) && pattern.test(text) && (offers === undefined || choices.includes(offers)),
      )
      return found !== undefined
    },
    timeoutMs,
    100,
  ).catch((error: Error) => {
    const texts = last.map(({ text }) => text).join('\n---\n')
    throw new Error(`${error.message} It said:\n${texts}`)
  })
  if (found === undefined) throw new Error('The bot did not say it.')
  return found
}

export const idsOf = async (stage: Stage): Promise<ReadonlySet<string>> =>
  new Set((await stage.said()).map(({ id }) => id))
