import type { Host } from '../../../dsl/inventory/inventory.ts'
import { ActionError, isHostFailure } from '../../common/failure.ts'
import { UnknownHostKeyError } from '../../host/ssh/connect.ts'
import { createHosts } from '../../host/ssh/hosts.ts'
import { type RemoteHost, whyFailed } from '../../host/ssh/remote-host.ts'
import { partsOf, valuesIn } from './host-look.ts'
import type { SshRoute } from './ssh-target.ts'
import { shellScript } from '../../common/shell-script.ts'

/** A host that this machine has logged in to. */
export interface LoggedIn {
  /** With the key and the rights that work there. */
  readonly host: Host
  readonly via: SshRoute['via']
  /** The host's own name, without its domain. */
  readonly ownName: string
  /** Runs a script that only reads, as root if the user may. Returns its output. */
  read(script: string, ...words: readonly string[]): Promise<string>
  close(): Promise<void>
}

/** Asks a person whether the key that a host shows is right. If so, it must be in the known_hosts file afterwards. */
export type Trust = (unknown: UnknownHostKeyError) => Promise<boolean>

/** Logs in to a host with the first key that it accepts. Throws the errors of `RemoteHost.exec`. */
export async function logIn(way: SshRoute, trust: Trust): Promise<LoggedIn> {
  const identities = way.identities.length === 0 ? [way.host.ssh.identity] : way.identities
  let refusal: unknown
  for (const identity of identities) {
    const host = { ...way.host, ssh: { ...way.host.ssh, identity } }
    try {
      return await logInAs(host, way.via, trust)
    } catch (error) {
      if (!isWrongKey(error)) throw error
      refusal ??= error
    }
  }
  throw refusal
}

/** True if another key may work. ssh2 calls a refused login `client-authentication`. */
function isWrongKey(error: unknown): boolean {
  if (!isHostFailure(error)) return false
  const { cause } = error
  const isRefused = cause instanceof Error && 'level' in cause && cause.level === 'client-authentication'
  return isRefused || /is not a usable private key/.test(error.message)
}

async function logInAs(host: Host, via: SshRoute['via'], trust: Trust): Promise<LoggedIn> {
  const hosts = createHosts({ file: '', hosts: { ...via, [host.name]: host }, clusters: {} })
  try {
    const remote = hosts.host(host.name)
    const values = await login(remote)
    const isRoot = values('id')[0] === '0'
    const sudo = !isRoot && values('sudo').length > 0
    const ownsWork = isRoot || sudo || values('work').length > 0
    const workDir = ownsWork ? host.workDir : `${values('home')[0] ?? '/tmp'}/.quorate`
    return {
      host: { ...host, workDir, ssh: { ...host.ssh, sudo } },
      via,
      ownName: (values('name')[0] ?? '').replace(/\..*/, ''),
      read: (script, ...words) => read(remote, sudo, ['sh', '-c', script, 'discover', ...words]),
      close: () => hosts.close(),
    }
  } catch (error) {
    await hosts.close()
    if (error instanceof UnknownHostKeyError && (await trust(error))) return logInAs(host, via, trust)
    throw error
  }
}

async function login(host: RemoteHost) {
  const output = await read(host, false, ['sh', '-c', loginScript, 'discover'])
  const values = valuesIn(partsOf(output).find(([kind]) => kind === 'login')?.[2] ?? '')
  const [system = 'unknown'] = values('system')
  if (system === 'Linux') return values
  throw new ActionError(`${host.name} runs ${system}, and only Linux hosts can be looked at.`)
}

async function read(host: RemoteHost, sudo: boolean, argv: readonly string[]): Promise<string> {
  const all = sudo ? ['sudo', '-n', '--', ...argv] : argv
  const exited = await host.exec({ reads: true, prints: 'data', argv: all, timeoutMs: 60_000 })
  if (exited.code === 0) return exited.stdout
  throw new ActionError(`${host.name} could not be looked at: ${whyFailed(exited)}.`)
}

const loginScript = shellScript('etcd/discover/login.sh')
