import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { GatewayFiles } from '../../../chatops/core/gateway-parts.ts'
import { runGateway } from '../../../chatops/core/gateway.ts'
import { type Metrics, createMetrics, serveMetrics } from '../../../chatops/core/metrics.ts'
import type { Platform, Rate } from '../../../chatops/core/platform.ts'
import { openChatStore } from '../../../chatops/core/store.ts'
import { type SigningKey, openSigningKey } from '../../../client/signing.ts'
import { bareAddress, pageUrl } from '../../../dsl/util/address.ts'
import { parseDuration } from '../../../dsl/util/duration.ts'
import type { Policy } from '../../../dsl/policy/policy.ts'
import { policyWarnings } from '../../../dsl/policy/policy-warnings.ts'
import { loadPolicy } from '../../../worker/settings/policy.ts'
import { UsageError, setting } from '../../command.ts'
import { withConnection } from '../../connection.ts'
import { inventoryIfKnown } from '../../files/current-inventory.ts'
import { choiceOf, invalidValue, positiveDurationOf } from '../../flag-values.ts'
import { persistentStateDirectory } from '../../home.ts'
import { inventoryFile } from '../../files/inventory-file.ts'
import { cachedRunbooks, programsOf } from '../../files/runbook-files.ts'
import { chatStoreFile } from './people.ts'
import { recoveriesReader } from './recoveries.ts'

interface Serving {
  readonly environment: NodeJS.ProcessEnv
  readonly say: (line: string) => void
  /** Called once the bot is listening. Receives the bot's signer name from the policy. */
  readonly ready: (signer: string) => void
  readonly signal: AbortSignal
}

/** Runs the bot until the signal aborts. Throws `UsageError` and `Misconfigured`. */
export async function serveChat(
  platform: Platform,
  { environment, say, ready, signal }: Serving,
): Promise<void> {
  const files = filesOf(environment)
  const policy = await files.policy()
  const key = await gatewayKey(policy, environment)
  const settings = chatSettings(environment)
  for (const warning of policyWarnings(policy)) say(warning)
  const metrics = createMetrics(platform.name)
  const store = openChatStore(chatStoreFile(environment))
  const served = await startMetrics(metrics, environment)
  // Compiling the runbooks takes seconds, so do it now to keep the first chat response fast.
  await files.programs()
  const log = (line: string): void => say(`${new Date().toISOString()} ${line}`)
  const readRecoveries = recoveriesReader(environment, log)
  const parts = {
    platform,
    store,
    files,
    readRecoveries,
    key,
    metrics,
    log,
    ready: () => ready(key.signer),
    ...settings,
  }
  try {
    await withConnection({ environment }, (connection) =>
      runGateway(
        { ...parts, connection: { ...connection, keys: () => ({ ...connection.keys?.(), key }) } },
        signal,
      ),
    )
  } finally {
    served?.close()
    store.close()
  }
}

function chatSettings(environment: NodeJS.ProcessEnv) {
  const duration = (name: string, preset: string) =>
    positiveDurationOf(name, setting(environment, name) ?? preset)
  const auditUrl = setting(environment, 'QUORATE_AUDIT_URL') ?? setting(environment, 'QUORATE_CONSOLE_URL')
  const announce = setting(environment, 'QUORATE_CHATOPS_ANNOUNCE') ?? 'on'
  return {
    answerWithinMs: duration('QUORATE_CHATOPS_WITHIN', '1h'),
    remindAfterMs: duration('QUORATE_REMIND', '15m'),
    rate: rateOf(setting(environment, 'QUORATE_CHATOPS_RATE')),
    announces: choiceOf('QUORATE_CHATOPS_ANNOUNCE', announce, ['on', 'off']) === 'on',
    ...(auditUrl !== undefined && { auditUrl: pageUrl(auditUrl.trim()) }),
  }
}

function rateOf(text: string | undefined): Rate | undefined {
  if (text === undefined) return undefined
  const [, count = '', time = ''] = /^([1-9]\d{0,5})\/(.+)$/.exec(text) ?? []
  const ms = parseDuration(time) ?? 0
  if (ms > 0) return { burst: Number(count), everyMs: ms / Number(count) }
  throw invalidValue('QUORATE_CHATOPS_RATE', text, 'a message count and an interval, such as 10/50s')
}

function filesOf(environment: NodeJS.ProcessEnv): GatewayFiles {
  const policy = setting(environment, 'QUORATE_POLICY')
  const runbooks = cachedRunbooks(environment)
  return {
    programs: async () => programsOf(await runbooks()),
    async broken() {
      const found = await runbooks()
      return new Map(found.flatMap(({ name, file, compiled }) => (compiled.ok ? [] : [[name, file]])))
    },
    async inventory() {
      const file = inventoryFile(undefined, environment)
      if (setting(environment, 'QUORATE_INVENTORY') === undefined && !existsSync(file)) return undefined
      return inventoryIfKnown(file, environment)
    },
    async policy() {
      const loaded = await loadPolicy(policy)
      if (loaded && (loaded.allow ?? loaded.chat)) return loaded
      throw new UsageError(
        `${policy === undefined ? 'QUORATE_POLICY is not set' : `${policy} has neither "allow" nor "chat"`}, so no chat commands are allowed. See docs/how-to/chatops.md for an example.`,
      )
    },
  }
}

/** Opens the gateway's signing key. The policy must list the key as a signer that can sign for any user. */
async function gatewayKey({ signers = {} }: Policy, environment: NodeJS.ProcessEnv): Promise<SigningKey> {
  const path =
    setting(environment, 'QUORATE_KEY') ?? join(persistentStateDirectory(environment), 'chatops.pem')
  const { publicKey } = openSigningKey(path, 'chat')
  const [name] =
    Object.entries(signers).find(([, { key, people }]) => key === publicKey && people === undefined) ?? []
  if (name !== undefined) return openSigningKey(path, name)
  throw new UsageError(
    `This gateway's key is not in the policy, so runs would reject its decisions. Add this to ${setting(environment, 'QUORATE_POLICY') ?? ''}, which the workers read:\nsigners:\n  chat: { key: '${publicKey}' }`,
  )
}

async function startMetrics(metrics: Metrics, environment: NodeJS.ProcessEnv) {
  const address = setting(environment, 'QUORATE_CHATOPS_METRICS')
  if (address === undefined) return undefined
  const [, host = '', port = ''] = /^(.+):(\d{1,5})$/.exec(address) ?? []
  if (host === '') throw invalidValue('QUORATE_CHATOPS_METRICS', address, 'HOST:PORT, such as 127.0.0.1:9478')
  return serveMetrics(metrics, bareAddress(host), Number(port)).catch((error: Error) => {
    throw new UsageError(`Cannot serve metrics on ${address}: ${error.message}.`, { cause: error })
  })
}
