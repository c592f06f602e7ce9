import { createHash } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import ssh2, { type IdentityCallback, type ParsedKey } from 'ssh2'
import { timeoutsOf } from '../../../dsl/inventory/timeouts.ts'
import type { Host } from '../../../dsl/inventory/inventory.ts'
import { messageOf } from '../../../dsl/util/text.ts'
import { InputError } from '../../common/failure.ts'
import { resolveSecret } from '../../common/redact/secret-value.ts'
import { secrets } from '../../common/redact/secrets.ts'
import { LoginRefused } from './login.ts'
import { describeHost } from './ssh-words.ts'

/** The keys that ssh2 tries when logging in. */
export type UserKeys = Awaited<ReturnType<typeof userKeys>>

/**
 * Returns the key from the `ssh.identity` file, followed by the keys in the agent at `SSH_AUTH_SOCK`. If there are no
 * usable keys, throws `InputError` if the file cannot be read and `LoginRefused` otherwise.
 */
export async function userKeys(host: Host, withAgent = true) {
  const { user: username, identity } = host.ssh
  const path = withAgent ? process.env['SSH_AUTH_SOCK'] : undefined
  const agent = path ? new ListedAgent(path, host) : undefined
  const key = await keyInFile(host)
  const late = `the SSH agent did not respond within ${timeoutsOf(host).sshLogin / 1000} s`
  if (key instanceof Error) {
    await agent?.listed
    if (agent && agent.keys === undefined)
      throw new LoginRefused(
        `Host ${describeHost(host)}: ${late}. Check it with \`ssh-add -l\`, or raise timeouts.sshLogin in the inventory.`,
      )
    if (!agent?.keys?.length) throw key
  }
  return {
    methods: [
      ...(key instanceof Error ? [] : [{ type: 'publickey', username, key } as const]),
      ...(agent === undefined ? [] : [{ type: 'agent', username, agent } as const]),
    ],
    /** Describes the keys for a message: `the key FILE and the 2 keys in the SSH agent`. */
    named() {
      const count = agent?.keys?.length ?? 0
      const ofAgent = `the ${count === 1 ? 'key' : `${count} keys`} in the SSH agent`
      if (key instanceof Error) return `${ofAgent}, and ${identity} is not usable`
      if (agent && agent.keys === undefined) return `the key ${identity}, and ${late}`
      return count === 0 ? `the key ${identity}` : `the key ${identity} and ${ofAgent}`
    },
    /** Calls `listener` when a login falls back to the SSH agent. */
    onAgent: (listener: () => void) => void (agent && (agent.onWait = listener)),
  }
}

export const unreadable = (host: Host, field: 'identity' | 'knownHosts', cause: unknown): InputError =>
  new InputError(
    `Cannot read ${host.ssh[field]} (ssh.${field} of host ${host.name} in the inventory): ${messageOf(cause)}. ` +
      `Create the file or fix ssh.${field}.`,
    { cause },
  )

/** Caches parsed keys, because decrypting a key is deliberately slow and blocks the whole process. */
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
    ? 'Set ssh.passphrase, or add the key to the SSH agent.'
    : 'Add the key to the SSH agent, or set ssh.transport: openssh if `ssh` can use it.'
  return new LoginRefused(
    `Host ${describeHost(host)}: ${identity} is not a usable private key (${why}). ${advice}`,
  )
}

/** The SSH agent. A login waits for the agent's keys only if the key file does not work. */
class ListedAgent extends ssh2.OpenSSHAgent {
  /** Undefined until the agent responds. */
  keys: ParsedKey[] | undefined
  /** Resolves when the agent responds or times out. */
  readonly listed: Promise<void>
  onWait = (): void => undefined

  constructor(path: string, host: Host) {
    super(path)
    this.listed = this.#list(host)
  }

  /** Lists the agent's keys with the `identity` key first, because sshd allows only six attempts. */
  async #list(host: Host): Promise<void> {
    const own = await readFile(host.ssh.identity.replace(/(?:\.pub)?$/, '.pub'), 'latin1').catch(() => '')
    const rank = (key: ParsedKey): number => (own.includes(key.getPublicSSH().toString('base64')) ? 0 : 1)
    const keys = await new Promise<readonly ParsedKey[] | undefined>((resolve) => {
      setTimeout(resolve, timeoutsOf(host).sshLogin, undefined).unref()
      super.getIdentities((_error, all = []) => resolve(all.filter(isParsed)))
    })
    this.keys = keys?.toSorted((one, other) => rank(one) - rank(other))
  }

  override getIdentities(give: IdentityCallback<ParsedKey>): void {
    this.onWait()
    void this.listed.then(() => give(undefined, this.keys ?? []))
  }
}

const isParsed = (key: unknown): key is ParsedKey =>
  typeof key === 'object' && key !== null && 'getPublicSSH' in key
