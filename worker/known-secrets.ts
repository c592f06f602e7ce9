import { statSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { unescape } from 'node:querystring'
import { readPassword } from '../activities/etcd/client/token.ts'
import { secrets } from '../activities/common/redact/secrets.ts'
import type { Inventory } from '../dsl/inventory/inventory.ts'
import type { Channels } from './channels.ts'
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
  const { hosts, clusters } = inventory
  const files = [
    ...Object.values(hosts).map(({ name, ssh }) => [`ssh.identity of ${name}`, ssh.identity] as const),
    ...Object.values(clusters).flatMap(({ name, tls, backup }) => [
      [`clusters.${name}.tls.key`, tls?.key] as const,
      ['age identity', backup?.identity] as const,
    ]),
  ]
  // One key often serves all hosts. It gets the first name.
  const names = new Map(files.toReversed().map(([name, file]) => [file, name]))
  await Promise.all([
    ...[...names].map(([file, name]) => learnFile(name, file).catch(() => undefined)),
    ...Object.values(clusters).map(
      ({ name, auth }) => auth && readPassword(name, auth).catch(() => undefined),
    ),
  ])
  return inventory
}

/** The modification time of each file that was read. */
const readFiles = new Map<string, number>()

async function learnFile(name: string, file: string | undefined): Promise<void> {
  if (file === undefined) return
  // Every step asks for this time. With a promise, that takes several times as long.
  const changedMs = statSync(file).mtimeMs
  if (readFiles.get(file) === changedMs) return
  secrets.addLines(name, await readFile(file, 'latin1'))
  readFiles.set(file, changedMs)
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
