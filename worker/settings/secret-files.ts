import { statSync } from 'node:fs'
import { resolve } from 'node:path'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import type { Channels } from '../notifications/channels.ts'
import type { WorkerVariables } from './configuration.ts'
import { secretsOf } from './known-secrets.ts'

/** Returns the keys and passwords that a worker is told of: `env:NAME`, or the path of a file. */
export function secretPlaces(
  environment: WorkerVariables,
  inventory: Inventory | undefined,
  channels: Channels,
): readonly string[] {
  const all = Object.values(channels)
  const places = [
    ...(inventory ? secretsOf(inventory).map(({ key }) => key) : []),
    ...all.map(({ key }) => key),
    environment['TEMPORAL_TLS_CLIENT_KEY_PATH'],
  ].flatMap((place) => (place ? [place.replace(/^file:/, '')] : []))
  // Everybody who knows the address of a channel can post there.
  const channelFile = resolve(environment['QUORATE_NOTIFY'] ?? '')
  const hasAddresses = all.some(({ url }) => url.startsWith('http')) && modeOf(channelFile) !== undefined
  return [...new Set([...places, ...(hasAddresses ? [channelFile] : [])])]
}

/**
 * Says why the mode of a file with a secret is too open. Its group may read it, because Kubernetes gives a secret to a
 * user that is not root in that way (`fsGroup`).
 */
export function whyTooOpen(path: string): string | undefined {
  const mode = modeOf(path) ?? 0
  if ((mode & 0o026) === 0) return undefined
  const right = (mode & 0o004) === 0 ? 'other users may change' : 'every user of this machine may read'
  return `${path} has a secret, and its mode ${mode.toString(8).padStart(3, '0')} says that ${right} it.`
}

export const tooOpenRemedy = 'Run chmod 600 on it, and replace the secret if somebody may have copied it.'

function modeOf(path: string): number | undefined {
  try {
    const found = statSync(path)
    return found.isFile() ? found.mode & 0o777 : undefined
  } catch {
    return undefined
  }
}
