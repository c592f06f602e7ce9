import { orElse } from '../../../../dsl/util/attempt.ts'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Host } from '../../../../dsl/inventory/inventory.ts'
import { ActionError, attempt, InputError, RefusedError } from '../../../common/failure.ts'
import { LoginRefused } from '../../../host/ssh/login.ts'
import { UnknownHostKeyError } from '../../../host/ssh/ssh2-login.ts'
import { createHosts } from '../../../host/ssh/hosts.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { outputSections, valuesIn } from './host-look.ts'
import type { SshRoute } from './ssh-target.ts'
import { shellScript } from '../../../common/shell-script.ts'
import { outputOf } from '../../access/host/ask.ts'

/** A host that this machine has logged in to. */
export type LoggedIn = Readonly<Awaited<ReturnType<typeof logInAs>>>

/** The known_hosts files of this machine. */
export interface Trust {
  /** Creates an empty file if there is none. */
  ensureFile(path: string): void
  /** Asks the user whether to trust a host key. If the user accepts, must add the key to the known_hosts file. */
  confirm(unknown: UnknownHostKeyError): Promise<boolean>
}

/** State shared by all logins of one discovery. */
interface Learnt {
  refusals: number
  /** The key file or other method with which a login succeeded. */
  worked?: string
}

/**
 * A third failure within a few seconds would lock the user out, including on a bastion. Source: sshd_config(5),
 * `PerSourcePenalties`.
 */
const mostRefusals = 2

/**
 * Returns a login function. Until one login has succeeded, logins run one at a time. If a login takes longer than 3 s,
 * the next one starts without waiting for it to finish.
 */
export function createLogin(trust: Trust): (way: SshRoute) => Promise<LoggedIn> {
  const learnt: Learnt = { refusals: 0 }
  let before: Promise<unknown> = Promise.resolve()
  return (way) => {
    const turn = before
    const done = turn.then(() => logIn(way, trust, learnt))
    const patience = (): unknown =>
      learnt.worked ?? Promise.race([done.catch(() => undefined), sleep(3000, undefined, { ref: false })])
    before = turn.then(patience)
    return done
  }
}

/**
 * Logs in to a host with ssh2, falling back to `ssh`. Prompts the user about a host key only if the key is unknown to
 * both ssh2 and `ssh`. Propagates errors from `RemoteHost.exec`.
 */
async function logIn(way: SshRoute, trust: Trust, learnt: Learnt): Promise<LoggedIn> {
  if (way.host.ssh.openssh) return logInAs(way, way.host, true).finally(() => (learnt.worked ??= 'ssh'))
  for (const { ssh } of way.isKnown ? [way.host] : [way.host, ...Object.values(way.via)])
    if (ssh.openssh === undefined) orElse(() => trust.ensureFile(ssh.knownHosts))
  try {
    return await withFirstKey(way, learnt)
  } catch (error) {
    const fallback = fallbackOf(way)
    if (fallback && isRejection(error)) {
      const needsOpenSsh = `only ssh ${error instanceof RefusedError ? 'knows the host key' : 'can log in'}`
      try {
        const session = await logInAs({ ...way, needsOpenSsh }, fallback, true)
        learnt.worked ??= 'ssh'
        return session
      } catch (failure) {
        if (!isRejection(failure)) throw failure
      }
    }
    if (error instanceof UnknownHostKeyError && (await trust.confirm(error))) return logIn(way, trust, learnt)
    throw error
  }
}

/** Tries each key in turn. The agent comes last, because a key file also works on a worker that has no agent. */
async function withFirstKey(way: SshRoute, learnt: Learnt): Promise<LoggedIn> {
  const { host, identities } = way
  if (way.isKnown) return logInAs(way, host, true).finally(() => (learnt.worked ??= host.ssh.identity))
  const all = [
    ...(identities.length === 0 ? [host.ssh.identity] : identities),
    ...(process.env['SSH_AUTH_SOCK'] ? ['agent'] : []),
  ]
  let refusal: unknown
  for (const identity of all.toSorted((a, b) => Number(b === learnt.worked) - Number(a === learnt.worked))) {
    if (fallbackOf(way) && learnt.refusals >= mostRefusals && identity !== learnt.worked) break
    try {
      const session = await (identity === 'agent'
        ? logInAs({ ...way, byAgent: true }, host, true)
        : logInAs(way, { ...host, ssh: { ...host.ssh, identity } }, false))
      learnt.worked = identity
      return session
    } catch (error) {
      if (!isWrongKey(error)) throw error
      if (error instanceof LoginRefused) learnt.refusals++
      if (identity === 'agent' || refusal === undefined) refusal = error
    }
  }
  throw (
    refusal ??
    new LoginRefused(
      `Could not log in to ${host.name} with ssh. Your keys were not tried directly, because other hosts had rejected them.`,
    )
  )
}

/** True if another key may work. */
const isWrongKey = (error: unknown): boolean => error instanceof LoginRefused || error instanceof InputError

/** True if the user's key or the host key was rejected. */
const isRejection = (error: unknown): boolean => isWrongKey(error) || error instanceof RefusedError

/** Returns the settings for logging in with `ssh`, unless `ssh` cannot read its configuration. */
const fallbackOf = ({ fallback, config }: SshRoute) => (config?.problem === undefined ? fallback : undefined)

async function logInAs(way: SshRoute, host: Host, agent: boolean) {
  const { via, config, needsOpenSsh, byAgent = false } = way
  const withSudo = { ...host, ssh: { ...host.ssh, sudo: true } }
  const hosts = createHosts({ file: '', hosts: { ...via, [host.name]: withSudo }, clusters: {} }, { agent })
  try {
    const remote = hosts.host(host.name)
    const values = await login(remote)
    const isRoot = values('id')[0] === '0'
    const sudo = !isRoot && (await maySudo(remote, host))
    const ownsWork = isRoot || sudo || values('work').length > 0
    const workDir = ownsWork ? host.workDir : `${values('home')[0] ?? '/tmp'}/.quorate`
    return {
      /** The host, with the key and privileges that turned out to work. */
      host: { ...host, workDir, ssh: { ...host.ssh, sudo } },
      via,
      config,
      needsOpenSsh,
      byAgent,
      /** The hostname that the host reports, without its domain. */
      ownName: (values('name')[0] ?? '').replace(/\..*/, ''),
      /** Runs a read-only script, as root if possible, and returns its output. */
      read: (script: string, ...words: readonly string[]) => read(remote, sudo, script, words),
      close: () => hosts.close(),
    }
  } catch (error) {
    await hosts.close()
    throw error
  }
}

/** Checks whether sudo works. Throws `ActionError` if sudo fails even though a password was provided. */
async function maySudo(remote: RemoteHost, { ssh }: Host): Promise<boolean> {
  const tried = await attempt(() => remote.exec({ reads: true, privileged: true, argv: ['true'] }))
  if ('value' in tried) return tried.value.code === 0
  if (ssh.sudoPassword === undefined) return false
  throw new ActionError(tried.why)
}

async function login(host: RemoteHost) {
  const output = await read(host, false, loginScript, [])
  const values = valuesIn(outputSections(output).find(([kind]) => kind === 'login')?.[2] ?? '')
  const [system = 'unknown'] = values('system')
  if (system === 'Linux') return values
  throw new ActionError(`${host.name} runs ${system}, but only Linux hosts are supported.`)
}

async function read(host: RemoteHost, privileged: boolean, script: string, words: readonly string[]) {
  const argv = ['sh', '-c', script, 'discover', ...words]
  const exited = await host.exec({ reads: true, prints: 'data', argv, privileged, timeoutMs: 60_000 })
  return outputOf(exited, `Could not inspect ${host.name}`)
}

const loginScript = shellScript('etcd/diagnosis/discover/login.sh')
