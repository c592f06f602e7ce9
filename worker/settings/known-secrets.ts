import { statSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { unescape } from 'node:querystring'
import { resolveSecret } from '../../activities/common/redact/secret-value.ts'
import { secrets } from '../../activities/common/redact/secrets.ts'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import { cached } from '../../dsl/util/cached.ts'
import type { Channels } from '../notifications/channels.ts'
import type { Configuration, WorkerVariables } from './configuration.ts'

/** Registers the secrets in the environment and configuration, so that the worker redacts them from its output. */
export function learnSettings(environment: WorkerVariables, { temporal, audit }: Configuration): void {
  for (const [name, value = ''] of Object.entries(environment))
    if (secretName.test(name) && value.length >= leastGuessed) {
      secrets.addLines(name, value)
      secrets.add(name, value)
    }
  if (temporal.apiKey !== undefined) secrets.add('TEMPORAL_API_KEY', temporal.apiKey)
  const key = typeof temporal.tls === 'object' ? temporal.tls.clientCertPair?.key : undefined
  if (key) secrets.addLines('TEMPORAL_TLS_CLIENT_KEY', Buffer.from(key).toString('latin1'))
  for (const [name, value] of Object.entries(temporal.metadata ?? {}))
    secrets.add(`Temporal's header ${name}`, Buffer.from(value).toString())
  learnAddress('QUORATE_AUDIT', audit)
}

/**
 * Registers the keys and passwords that the inventory refers to, because a host may print them before their first use.
 * Unreadable files are ignored here. The action that needs one reports the error.
 */
export async function learnInventory(inventory: Inventory): Promise<Inventory> {
  const changed = secretsOf(inventory).flatMap((secret) => {
    const version = versionOf(secret)
    return version === undefined || version === learnt.get(secret.key) ? [] : [{ secret, version }]
  })
  for (const { secret, version } of changed)
    await secret.learn().then(
      () => learnt.set(secret.key, version),
      () => undefined,
    )
  return inventory
}

export interface InventorySecret {
  /** The path of a key, or the reference to a password. */
  readonly key: string
  readonly learn: () => Promise<unknown>
}

export const secretsOf = cached(({ hosts, clusters }: Inventory): readonly InventorySecret[] => {
  const key = (name: string, file: string | undefined) =>
    file === undefined
      ? []
      : [{ key: file, learn: async () => secrets.addLines(name, await readFile(file, 'latin1')) }]
  const word = (name: string, reference: string | undefined) =>
    reference === undefined ? [] : [{ key: reference, learn: () => resolveSecret(reference, name) }]
  const all = [
    ...Object.values(hosts).flatMap(({ name, ssh }) => [
      ...key(`ssh.identity of ${name}`, ssh.identity),
      ...word(`ssh.passphrase of ${name}`, ssh.passphrase),
      ...word(`ssh.sudoPassword of ${name}`, ssh.sudoPassword),
    ]),
    ...Object.values(clusters).flatMap(({ name, tls, backup, auth }) => [
      ...key(`clusters.${name}.tls.key`, tls?.key),
      ...key('age identity', backup?.identity),
      ...(backup?.places ?? []).flatMap(({ host, s3 }) =>
        (['accessKey', 'secretKey', 'sessionToken'] as const).flatMap((field) =>
          word(`${field} of backup destination ${host}`, s3?.[field]),
        ),
      ),
      ...word(`clusters.${name}.auth.password in the inventory`, auth?.password),
    ]),
  ]
  // Hosts often share a key. Register each key once, under the first name it appears with.
  return [...new Map(all.toReversed().map((secret) => [secret.key, secret])).values()]
})

/** The version of each secret that was registered. */
const learnt = new Map<string, string | number>()

/** Returns a value that changes whenever the secret does, or undefined if the secret does not exist. */
function versionOf({ key }: InventorySecret): string | number | undefined {
  if (key.startsWith('env:')) return process.env[key.slice('env:'.length)]
  try {
    // Every step calls this, and the async API is several times slower.
    return statSync(key.replace(/^file:/, ''), { throwIfNoEntry: false })?.ctimeMs
  } catch {
    return undefined
  }
}

/** Registers channel URLs as secrets, because anyone who knows a URL can post to it. */
export function learnChannels(channels: Channels): Channels {
  for (const [name, { url }] of Object.entries(channels)) learnAddress(`channel ${name}`, url)
  return channels
}

const secretName = /(?:PASSWORD|PASSWD|PASSPHRASE|SECRET|TOKEN|API_?KEY|PRIVATE_?KEY|KEY_DATA)$/i
/** Minimum value length for a variable whose name suggests a secret. Excludes values such as `simple` or `enabled`. */
const leastGuessed = 8

/** Minimum length of a URL path that is treated as a secret. A shorter path is likely to be a common word. */
const leastPath = 16

function learnAddress(name: string, address: string): void {
  if (!/^[a-z]+:\/\//.test(address) || address.startsWith('file:')) return
  if (!URL.canParse(address)) return secrets.add(name, address)
  const { password, pathname, search, hash } = new URL(address)
  // Unlike `decodeURIComponent`, `unescape` accepts a password with a literal percent sign.
  secrets.add(name, unescape(password))
  secrets.add(name, password)
  if (!address.startsWith('http')) return
  secrets.add(name, address)
  const path = `${pathname}${search}${hash}`
  if (path.length >= leastPath) secrets.add(name, path)
}
