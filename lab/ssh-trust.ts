import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { hostKey, createKeyPair } from './ssh-host/host-key.ts'

/** Creates the worker's key pair in the files `path` and `path.pub`, as ssh-keygen does. Returns the public key. */
export function makeIdentity(path: string, comment: string): string {
  const pair = createKeyPair(comment)
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
  writeFileSync(path, pair.private, { mode: 0o600 })
  const line = `${pair.public.trim()}\n`
  writeFileSync(`${path}.pub`, line)
  return line
}

/** Creates a host's key and adds it to the worker's known_hosts. */
export function trustNewHost(options: {
  readonly directory: string
  readonly knownHosts: string
  readonly address: string
  readonly port: number
  readonly comment: string
}): void {
  const [type, key] = hostKey(options.directory, options.comment).public.split(' ')
  appendFileSync(options.knownHosts, `[${options.address}]:${options.port} ${type} ${key}\n`)
}
