import { statSync } from 'node:fs'
import { resolve } from 'node:path'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import type { Channels } from '../notifications/channels.ts'
import type { WorkerVariables } from './configuration.ts'
import { secretsOf } from './known-secrets.ts'

/** Returns the location of each key and password configured for a worker: `env:NAME` or a file path. */
export function secretLocations(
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
  // Anyone who knows a channel's URL can post to it.
  const channelFile = resolve(environment['QUORATE_NOTIFY'] ?? '')
  const hasAddresses = all.some(({ url }) => url.startsWith('http')) && modeOf(channelFile) !== undefined
  return [...new Set([...places, ...(hasAddresses ? [channelFile] : [])])]
}

/**
 * Returns a warning if a secret file's mode is too permissive. Group read access is allowed, because that is how
 * Kubernetes exposes a secret to a non-root user (`fsGroup`).
 */
export function whyTooOpen(path: string): string | undefined {
  const mode = modeOf(path) ?? 0
  if ((mode & 0o026) === 0) return undefined
  const right = (mode & 0o004) === 0 ? 'other users to modify' : 'every user on this machine to read'
  return `${path} contains a secret, but its mode ${mode.toString(8).padStart(3, '0')} allows ${right} it.`
}

export const tooOpenRemedy = 'Run chmod 600 on it, and rotate the secret if someone may have copied it.'

function modeOf(path: string): number | undefined {
  try {
    const found = statSync(path)
    return found.isFile() ? found.mode & 0o777 : undefined
  } catch {
    return undefined
  }
}
