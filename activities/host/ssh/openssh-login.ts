import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { existsSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { interactiveLoginMs } from '../../../dsl/inventory/timeouts.ts'
import type { Host, Inventory } from '../../../dsl/inventory/inventory.ts'
import { ActionError, InputError, RefusedError } from '../../common/failure.ts'
import { packageRoot } from '../../common/package-root.ts'
import { resolveSecret } from '../../common/redact/secret-value.ts'
import { redactedEnd } from '../../common/redact/secrets.ts'
import { type ConnectSettings, Login, LoginRefused } from './login.ts'
import { MasterClient } from './master-client.ts'
import { typed } from './quote.ts'
import { describeHost, sshWords } from './ssh-words.ts'

/**
 * Logs in with the local `ssh`, as a control master private to this process. Throws `InputError` if `ssh` is missing,
 * `RefusedError` for an invalid host key, and `ActionError` otherwise.
 */
export async function logInWithOpenSsh(
  hosts: Inventory['hosts'],
  host: Host,
  settings: ConnectSettings,
): Promise<Login> {
  const { passphrase: reference } = host.ssh
  const passphrase = reference && (await resolveSecret(reference, `ssh.passphrase of ${host.name}`))
  // A socket path is limited to 104 bytes, and ssh appends 17.
  const directory = await mkdtemp(join(/^[\w/.-]{1,60}$/.test(tmpdir()) ? tmpdir() : '/tmp', 'quorate-ssh-'))
  try {
    const path = join(directory, 'master')
    const own = [...masterOptions, '-S', path]
    const master = new Master(sshWords(hosts, host.name, own, loginOptions(settings, passphrase)), passphrase)
    const socket = (await master.listens(path, settings)) ? connect(path) : undefined
    const client = socket && new MasterClient(socket)
    if (client !== undefined && (await client.ready)) {
      socket?.once('close', master.end)
      return loginOver(master, client)
    }
    master.end()
    throw loginError(hosts, host, await master.ended)
  } finally {
    await rm(directory, { recursive: true, force: true })
  }
}

const options = (values: Readonly<Record<string, string | number>>): readonly string[] =>
  Object.entries(values).flatMap(([name, value]) => ['-o', `${name}=${value}`])

/** Debug logging shows when the server's banner arrives, and produces a line soon after the socket is created. */
const masterOptions = [
  '-N',
  '-T',
  ...options({
    ControlMaster: 'yes',
    ControlPersist: 'no',
    ClearAllForwardings: 'yes',
    RemoteCommand: 'none',
    LogLevel: 'DEBUG1',
  }),
]

/** Command-line options override the configuration file. Source: ssh_config(5), DESCRIPTION. */
function loginOptions(settings: ConnectSettings, passphrase: string | undefined): readonly string[] {
  return options({
    StrictHostKeyChecking: 'yes',
    ConnectTimeout: Math.ceil(settings.connectTimeoutMs / 1000),
    ServerAliveInterval: Math.ceil(settings.keepaliveIntervalMs / 1000),
    ServerAliveCountMax: settings.keepaliveCount,
    BatchMode: passphrase === undefined ? 'yes' : 'no',
    NumberOfPasswordPrompts: 1,
    PasswordAuthentication: 'no',
    KbdInteractiveAuthentication: 'no',
  })
}

const askPassphrase = join(packageRoot(), 'activities/host/ssh/ask-passphrase.sh')

/**
 * Runs its arguments as a command and kills the command's process group when stdin closes. Stdin also closes if this
 * process is killed.
 */
const untilStdinCloses = 'exec 3<&0; { read -r _ <&3; kill 0; } >/dev/null 2>&1 & exec "$@" </dev/null 3<&-'

/** Matches ssh log lines that do not help explain a failure. */
const chatter =
  /^(debug\d|OpenSSH_|Authenticated to |Transferred: |Bytes per second|channel \d+: open failed|@*$)/

interface MasterEnd {
  readonly code: number | null
  /** The last messages from ssh and its proxy. */
  readonly said: string
}

/** The `ssh` process, run in its own session so that it has no terminal and Ctrl-C does not reach it. */
class Master {
  readonly ended: Promise<MasterEnd>
  readonly #child: ChildProcessWithoutNullStreams
  #said: readonly string[] = []
  #onLine: (line: string) => void = () => undefined

  constructor(argv: readonly string[], passphrase: string | undefined) {
    const asking = {
      SSH_ASKPASS: askPassphrase,
      SSH_ASKPASS_REQUIRE: 'force',
      QUORATE_SSH_PASSPHRASE: passphrase,
    }
    const env = { ...process.env, ...(passphrase !== undefined && asking) }
    const child = spawn('/bin/sh', ['-c', untilStdinCloses, 'quorate-ssh', ...argv], { env, detached: true })
    this.#child = child
    child.stdin.on('error', () => {})
    child.stdout.resume()
    createInterface({ input: child.stderr }).on('line', (line) => {
      this.#note(line.trim())
      this.#onLine(line)
    })
    this.ended = new Promise((resolve) => {
      const end = (code: number | null) => resolve({ code, said: redactedEnd(this.#said.join(' '), 700) })
      child.once('error', ({ message }) => resolve({ code: null, said: message })).once('close', end)
      // A proxy may have left behind a daemon that keeps stderr open.
      child.once('exit', (code) => setTimeout(end, 200, code).unref())
    })
  }

  /** Returns true once the socket exists (that is, after login), or false if ssh exits first. */
  listens(path: string, { onGreeting }: ConnectSettings): Promise<boolean> {
    return new Promise((resolve) => {
      const end = (listens: boolean): void => {
        clearTimeout(timer)
        this.#onLine = () => undefined
        if (listens) this.#said = []
        resolve(listens)
      }
      const timer = setTimeout(() => {
        this.#note(`The login did not finish within ${interactiveLoginMs / 1000} s.`)
        end(false)
      }, interactiveLoginMs)
      this.#onLine = (line) => {
        if (line.startsWith('debug1: Remote protocol version')) onGreeting?.()
        if (existsSync(path)) end(true)
      }
      void this.ended.then(() => end(false))
    })
  }

  readonly end = (): void => void this.#child.stdin.destroy()

  #note(line: string): void {
    if (!chatter.test(line)) this.#said = [...this.#said.slice(-3), line.slice(0, 300)]
  }
}

function loginOver(master: Master, client: MasterClient): Login {
  const login = new Login({
    exec: (line) => client.exec(line),
    forward: (address, port) => client.forward(address, port),
    end: master.end,
    destroy: () => {
      master.end()
      client.abandon()
    },
  })
  void master.ended.then(({ said }) => login.lose(said.replace(/\.$/, '') || undefined))
  return login
}

function loginError(hosts: Inventory['hosts'], host: Host, { code, said }: MasterEnd): Error {
  if (code === 127)
    return new InputError(
      `Host ${host.name} has ssh.transport: openssh, but ssh was not found in PATH on this machine. Install the OpenSSH client.`,
    )
  const [shown, line] = [`Host ${describeHost(host)}`, `\`${typed(sshWords(hosts, host.name))}\``]
  const quoted = `Output from ssh: ${JSON.stringify(said)}.`
  if (said.includes('Host key verification failed'))
    return new RefusedError(
      `${shown} presented a host key that ssh does not trust. ${quoted} Run ${line} and compare the fingerprint with the one on the host itself.`,
      { code: 'host-key-untrusted' },
    )
  const advice = `Try ${line} as the worker's user. It must log in without prompting.`
  if (/Permission denied \(|Too many authentication failures/.test(said))
    return new LoginRefused(
      `${shown}: login failed. ${quoted} ${advice} If the certificate has expired, renew it. For a key with a passphrase, use ssh-add or ssh.passphrase.`,
    )
  return new ActionError(`${shown} is unreachable. ${quoted} ${advice}`)
}
