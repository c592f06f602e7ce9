import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import type { UnknownHostKeyError } from '../../activities/host/ssh/ssh2-login.ts'
import { knownHostName } from '../../activities/host/ssh/known-hosts.ts'
import { appendToFile, makeDirectory } from '../../disk/durable.ts'

/** Creates an empty known_hosts file if there is none, as on a machine that has never used SSH. */
export function ensureKnownHosts(path: string): void {
  if (existsSync(path)) return
  makeDirectory(dirname(path), 0o700)
  appendToFile(path, '', { mode: 0o600 })
}

/** Appends the host's key to its known_hosts file, as ssh does. Source: sshd(8), SSH_KNOWN_HOSTS FILE FORMAT. */
export async function addHostKey({ host, key }: UnknownHostKeyError): Promise<void> {
  const { port, knownHosts } = host.ssh
  // The wire format starts with the length-prefixed name of the key type (RFC 4253, section 6.6).
  const type = key.subarray(4, 4 + key.readUInt32BE(0)).toString('latin1')
  const text = await readFile(knownHosts, 'utf8')
  const start = text === '' || text.endsWith('\n') ? '' : '\n'
  appendToFile(knownHosts, `${start}${knownHostName(host.address, port)} ${type} ${key.toString('base64')}\n`)
}
