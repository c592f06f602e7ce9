// Manages the temporary key that the source of a copy uses to log in to the destination.
import { createHash } from 'node:crypto'
import { isIP } from 'node:net'
import { isLoopback } from '../../../dsl/util/address.ts'
import { ActionError } from '../../common/failure.ts'
import { redactedEnd } from '../../common/redact/secrets.ts'
import { shellCommand } from '../ssh/quote.ts'
import type { Transfer } from './copy-transfer.ts'
import { shellScript, inShell } from '../../common/shell-script.ts'
import type { RemoteHost } from '../ssh/remote-host.ts'

const script = shellScript('host/copy/authorize-key.sh')

export const authorizeArgv = (
  tag: string,
  ...entry: [] | [options: string, key: string]
): readonly string[] => inShell('authorize', script, tag, ...entry)

/**
 * Authorizes a key to run `command` on the destination, restricted to the source's addresses. Returns the reason on
 * failure.
 */
export async function authorize(
  transfer: Transfer,
  publicKey: string,
  command: readonly string[],
): Promise<string | undefined> {
  const { to, tag } = transfer
  const from = await addressesOfSource(transfer)
  // sshd supports only the escape `\"`.
  const forced = `${shellCommand(command)} "$SSH_ORIGINAL_COMMAND"`.replaceAll('"', '\\"')
  const options = `from="${from.join(',')}",restrict,command="${forced}"`
  const { code, stderr } = await to.exec({ argv: authorizeArgv(tag, options, publicKey), repeatable: true })
  if (code === 0) return undefined
  return `~/.ssh/authorized_keys on ${to.name} could not be changed: ${redactedEnd(stderr.trim(), 500)}`
}

/** Returns the ID of the transfers into a directory, and the tag of their key. */
export function transferNames(to: RemoteHost, toPath: string) {
  const id = createHash('sha256').update(`${to.name}:${toPath}`).digest('hex').slice(0, 12)
  return { id, tag: `quorate-copy-${id}` }
}

/** Removes the key of a copy that will not be resumed. The copy cannot do that while its destination is down. */
export const revokeKeyFor = (to: RemoteHost, toPath: string): Promise<void> =>
  revoke({ to, ...transferNames(to, toPath) })

/** Removes the transfer's key from the destination's authorized_keys. */
export async function revoke({ to, tag }: { readonly to: RemoteHost; readonly tag: string }): Promise<void> {
  const { code, stderr } = await to.exec({ argv: authorizeArgv(tag), repeatable: true })
  if (code === 0) return
  throw new ActionError(
    `Could not remove a temporary key from ~/.ssh/authorized_keys on ${to.name} (${redactedEnd(stderr.trim(), 500)}). ` +
      `The file is unchanged. The key can only run the copy receiver and expires in two hours. Remove the line that ends with ${tag}.`,
  )
}

const addressesScript =
  'PATH=$PATH:/sbin:/usr/sbin; ip -o addr show scope global || hostname -I || ifconfig | grep inet'

/**
 * Returns all addresses of the source, because it may connect from any of them. Behind NAT, the login fails and the
 * worker relays the copy.
 */
async function addressesOfSource({ from, to }: Transfer): Promise<readonly string[]> {
  const { stdout } = await from.exec({ argv: ['sh', '-c', addressesScript], reads: true })
  const words = stdout.replace(/\b(brd|broadcast|netmask) \S+/g, '').split(/[\s/]+/)
  const own = words.filter((word) => isIP(word) !== 0 && !word.includes('%') && !isLoopback(word))
  const sameMachine = isLoopback(to.address) || to.address === from.address
  return [...new Set([from.address, ...(sameMachine ? ['127.0.0.1', '::1'] : []), ...own])].slice(0, 50)
}
