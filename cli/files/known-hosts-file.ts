import { existsSync } from 'node:fs'
import { appendFile, mkdir, readFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import type { UnknownHostKeyError } from '../../activities/host/ssh/ssh2-login.ts'
import { knownHostName } from '../../activities/host/ssh/known-hosts.ts'

/** Creates an empty known_hosts file if there is none, as on a machine that has never used SSH. */
export async function ensureKnownHosts(path: string): Promise<void> {
  if (existsSync(path)) return
  await mkdir(dirname(path), { recursive: true, mode: 0o700 })
  await appendFile(path, '', { mode: 0o600 })
}

/** Appends the host's key to its known_hosts file, as ssh does. Source: sshd(8), SSH_KNOWN_HOSTS FILE FORMAT. */
export async function addHostKey({ host, key }: UnknownHostKeyError): Promise<void> {
  const { port, knownHosts } = host.ssh
  // The wire format starts with the length-prefixed name of the key type (RFC 4253, section 6.6).
  const type = key.subarray(4, 4 + key.readUInt32BE(0)).toString('latin1')
  const text = await readFile(knownHosts, 'utf8')
  const start = text === '' || text.endsWith('\n') ? '' : '\n'
  await appendFile(
    knownHosts,
    `${start}${knownHostName(host.address, port)} ${type} ${key.toString('base64')}\n`,
  )
}
