import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import type { LabHostFacts } from './lab-inventory.ts'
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
export function trustNewHost({ name, address, sshPort, layout }: LabHostFacts, knownHosts: string): void {
  const [type, key] = hostKey(layout.root, name).public.split(' ')
  appendFileSync(knownHosts, `[${address}]:${sshPort} ${type} ${key}\n`)
}
