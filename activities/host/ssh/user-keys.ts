import { createHash } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import ssh2, { type AnyAuthMethod, type IdentityCallback, type ParsedKey } from 'ssh2'
import type { Host } from '../../../dsl/inventory/inventory.ts'
import { messageOf } from '../../../dsl/util/text.ts'
import { InputError } from '../../common/failure.ts'
import { resolveSecret } from '../../common/redact/secret-value.ts'
import { secrets } from '../../common/redact/secrets.ts'
import { LoginRefused } from './login.ts'
import { describeHost } from './ssh-words.ts'

/** The keys with which ssh2 tries to log in. */
export interface UserKeys {
  readonly methods: readonly AnyAuthMethod[]
  /** Names them for a message: `the key FILE and the 2 keys of the SSH agent`. */
  readonly named: string
}

/**
 * Returns the key in the file `ssh.identity`, and then the keys of the agent at `SSH_AUTH_SOCK`. Without any, throws
 * `InputError` if the file cannot be read, and else `LoginRefused`.
 */
export async function userKeys(host: Host, withAgent = true): Promise<UserKeys> {
  const { user: username, identity } = host.ssh
  const [key, agent] = await Promise.all([keyInFile(host), withAgent ? agentOf(identity) : undefined])
  if (key instanceof Error && agent === undefined) throw key
  const ofAgent =
    agent && `the ${agent.keys.length === 1 ? 'key' : `${agent.keys.length} keys`} of the SSH agent`
  return {
    methods: [
      ...(key instanceof Error ? [] : [{ type: 'publickey', username, key } as const]),
      ...(agent === undefined ? [] : [{ type: 'agent', username, agent } as const]),
    ],
    named:
      key instanceof Error
        ? `${ofAgent}, and ${identity} is not usable`
        : `the key ${identity}${ofAgent === undefined ? '' : ` and ${ofAgent}`}`,
  }
}

export const unreadable = (host: Host, field: 'identity' | 'knownHosts', cause: unknown): InputError =>
  new InputError(
    `Cannot read ${host.ssh[field]}, which the inventory names as ssh.${field} of host ${host.name}: ${messageOf(cause)}. ` +
      `Put the file there or correct ssh.${field}.`,
    { cause },
  )

/** A passphrase is made to take long, and the whole process waits for it. */
const opened = new Map<string, ParsedKey | Error>()

async function keyInFile(host: Host): Promise<ParsedKey | Error> {
  const { identity, passphrase: reference } = host.ssh
  const passphrase = reference && (await resolveSecret(reference, `ssh.passphrase of ${host.name}`))
  const text = await readFile(identity).catch((cause: unknown) => unreadable(host, 'identity', cause))
  if (text instanceof Error) return text
  const id = createHash('sha256').update(text).update(`\0${passphrase}`).digest('hex')
  const key = opened.get(id) ?? ssh2.utils.parseKey(text, passphrase)
  opened.set(id, key)
  const isPublic = !(key instanceof Error) && !key.isPrivateKey()
  if (!isPublic) secrets.addLines(`ssh.identity of ${host.name}`, text.toString('latin1'))
  if (!isPublic && !(key instanceof Error)) return key
  const why = key instanceof Error ? key.message : 'it is a public key'
  const advice = /passphrase/i.test(why)
    ? 'Name its passphrase with ssh.passphrase, or add the key to the SSH agent.'
    : 'Add the key to the SSH agent, or set ssh.transport: openssh if `ssh` can use it.'
  return new LoginRefused(
    `Host ${describeHost(host)}: ${identity} is not a usable private key (${why}). ${advice}`,
  )
}

/** The agent, with the keys that it had a moment ago. */
class ListedAgent extends ssh2.OpenSSHAgent {
  keys: ParsedKey[] = []

  override getIdentities(done: IdentityCallback<ParsedKey>): void {
    done(undefined, this.keys)
  }
}

const agentLimitMs = 2000

/** Undefined if no agent with keys answers. The key of `identity` comes first, because sshd allows six tries. */
async function agentOf(identity: string): Promise<ListedAgent | undefined> {
  const path = process.env['SSH_AUTH_SOCK']
  if (!path) return undefined
  const keys = await new Promise<readonly ParsedKey[]>((resolve) => {
    setTimeout(resolve, agentLimitMs, []).unref()
    new ssh2.OpenSSHAgent(path).getIdentities((_error, all = []) => resolve(all.filter(isParsed)))
  })
  if (keys.length === 0) return undefined
  const own = await readFile(identity.replace(/(?:\.pub)?$/, '.pub'), 'latin1').catch(() => '')
  const rank = (key: ParsedKey): number => (own.includes(key.getPublicSSH().toString('base64')) ? 0 : 1)
  return Object.assign(new ListedAgent(path), {
    keys: keys.toSorted((one, other) => rank(one) - rank(other)),
  })
}

const isParsed = (key: unknown): key is ParsedKey =>
  typeof key === 'object' && key !== null && 'getPublicSSH' in key
