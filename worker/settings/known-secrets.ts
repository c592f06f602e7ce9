import { statSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { unescape } from 'node:querystring'
import { readPassword } from '../../activities/etcd/client/token.ts'
import { resolveSecret } from '../../activities/common/redact/secret-value.ts'
import { secrets } from '../../activities/common/redact/secrets.ts'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import { cached } from '../../dsl/util/cached.ts'
import type { Channels } from '../notifications/channels.ts'
import type { Configuration, WorkerVariables } from './configuration.ts'

/** Registers the secrets in the environment and the settings, so that the worker removes them from its output. */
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
          word(`${field} of the place ${host}`, s3?.[field]),
        ),
      ),
      ...(auth ? [{ key: auth.password, learn: () => readPassword(name, auth) }] : []),
    ]),
  ]
  // One key often serves all hosts. It gets the first name.
  return [...new Map(all.toReversed().map((secret) => [secret.key, secret])).values()]
})

/** The version of each secret that was registered. */
const learnt = new Map<string, string | number>()

/** A value that changes with the secret. Undefined if there is no secret. */
function versionOf({ key }: InventorySecret): string | number | undefined {
  if (key.startsWith('env:')) return process.env[key.slice('env:'.length)]
  try {
    // Every step asks for this time. With a promise, that takes several times as long.
    return statSync(key.replace(/^file:/, ''), { throwIfNoEntry: false })?.ctimeMs
  } catch {
    return undefined
  }
}

/** Registers the addresses of channels, because everybody who knows an address can post there. */
export function learnChannels(channels: Channels): Channels {
  for (const [name, { url }] of Object.entries(channels)) learnAddress(`channel ${name}`, url)
  return channels
}

const secretName = /(?:PASSWORD|PASSWD|PASSPHRASE|SECRET|TOKEN|API_?KEY|PRIVATE_?KEY|KEY_DATA)$/i
/** A variable counts as secret by its name. Shorter values, such as `simple` or `enabled`, are not secrets. */
const leastGuessed = 8

/** A shorter path is a common word that other texts contain too. */
const leastPath = 16

function learnAddress(name: string, address: string): void {
  if (!/^[a-z]+:\/\//.test(address) || address.startsWith('file:')) return
  if (!URL.canParse(address)) return secrets.add(name, address)
  const { password, pathname, search, hash } = new URL(address)
  // Unlike `decodeURIComponent`, it accepts a password with a plain percent sign.
  secrets.add(name, unescape(password))
  secrets.add(name, password)
  if (!address.startsWith('http')) return
  secrets.add(name, address)
  const path = `${pathname}${search}${hash}`
  if (path.length >= leastPath) secrets.add(name, path)
}
