import { randomBytes } from 'node:crypto'
import { interactiveLoginMs } from '../../../dsl/inventory/timeouts.ts'
import type { Host } from '../../../dsl/inventory/inventory.ts'
import { ActionError } from '../../common/failure.ts'
import { programText } from '../../common/program-text.ts'
import { resolveSecret } from '../../common/redact/secret-value.ts'
import { redactedEnd } from '../../common/redact/secrets.ts'
import { printMarkToStderr } from './after-mark.ts'
import { type SshChannel, ConnectionLost } from './login.ts'
import type { Exited } from './remote-host.ts'
import { describeHost } from './ssh-words.ts'

/**
 * The prefix of a command that runs as root. Plans and the audit log show this form, regardless of how sudo is invoked.
 */
export const sudo: readonly string[] = ['sudo', '-n', '--']

/** Returns a command's privilege prefix: `sudo`, or an empty list. */
export const rightsOf = (argv: readonly string[]): readonly string[] =>
  sudo.every((word, at) => argv[at] === word) ? sudo : []

/** What sudo requires on a host before it will run a command. */
export interface SudoNeeds {
  readonly terminal: boolean
  readonly password: string | undefined
}

/**
 * Returns advice if sudo's output shows that it refused this user, otherwise "". Source: the messages in sudoers(5).
 */
export function whyNoSudo(said: string): string {
  if (/^sudo(?:-rs)?: (?:a password is required|interactive authentication is required)/m.test(said))
    return ' Set ssh.sudoPassword, or allow the user to run sudo without a password.'
  if (/^sudo: sorry, you must have a tty/m.test(said))
    return ' Install python3 or perl on the host, or disable requiretty for the user.'
  return ''
}

/** Runs a command in a new session. With `needs`, the command starts with sudo, and its prompts are answered. */
type RunInSession = (argv: readonly string[], needs?: SudoNeeds) => Promise<Exited>

class WrongPassword extends ActionError {}

/** pam_faillock(8) locks an account after three wrong passwords within this time. */
const wrongPasswordKeptMs = 15 * 60_000

/**
 * Manages sudo on one host. Probes sudo before the first command, so that a wrong password is sent only once.
 */
export class Sudo {
  readonly #host: Host
  readonly #run: RunInSession
  #known:
    | { readonly password: string | undefined; readonly needs: Promise<SudoNeeds | undefined> }
    | undefined

  constructor(host: Host, run: RunInSession) {
    this.#host = host
    this.#run = run
  }

  /** Returns undefined if plain `sudo -n` is enough. Throws `ActionError` if sudo rejects the password. */
  async needs(): Promise<SudoNeeds | undefined> {
    const { name, ssh } = this.#host
    if (!ssh.sudo) return undefined
    const password =
      ssh.sudoPassword && (await resolveSecret(ssh.sudoPassword, `ssh.sudoPassword of ${name}`))
    if (this.#known !== undefined && this.#known.password === password) return this.#known.needs
    return this.#keep(password, this.#find(password))
  }

  /**
   * Answers sudo's prompts on a channel running `sudoArgv`. Resolves when the command starts. If this method throws,
   * the command never starts.
   */
  async answer(channel: SshChannel, { password }: SudoNeeds): Promise<void> {
    try {
      await answerSudo(this.#host, channel, password)
    } catch (error) {
      if (error instanceof WrongPassword) void this.#keep(password, Promise.reject(error))
      channel.end().resume()
      channel.close()
      throw error
    }
  }

  #keep(password: string | undefined, needs: Promise<SudoNeeds | undefined>): typeof needs {
    const known = (this.#known = { password, needs })
    const forget = () => void (this.#known === known && (this.#known = undefined))
    needs.catch((error: unknown) =>
      error instanceof WrongPassword ? setTimeout(forget, wrongPasswordKeptMs).unref() : forget(),
    )
    return needs
  }

  async #find(password: string | undefined): Promise<SudoNeeds | undefined> {
    const nothing = [...sudo, 'sh', '-c', ':']
    try {
      const { stderr } = await this.#run(['env', 'LC_ALL=C', ...nothing])
      const needs = { terminal: stderr.includes('must have a tty'), password }
      // A refusal is inconclusive, because sudoers may allow programs other than `sh`.
      if (!needs.terminal && password === undefined) return undefined
      await this.#run(nothing, needs)
      return needs
    } catch (error) {
      throw error instanceof ConnectionLost ? new ConnectionLost(error.message, false) : error
    }
  }
}

const token = randomBytes(9).toString('hex')
const [asks, allows] = [`quorate-password-${token}`, `quorate-allowed-${token}`]

/** Waits for one line of input, which separates the password from the command's stdin. */
const asRoot = `printf %s ${allows} >&2; read -r _ || exit; ${printMarkToStderr}exec "$@"`

/**
 * Creates a terminal on the host. An SSH terminal would merge stdout and stderr and could not signal the end of stdin.
 */
const withTerminal = String.raw`
python=$1 perl=$2; shift 2
for program in python3 /usr/libexec/platform-python python2; do
  ! command -v "$program" >/dev/null 2>&1 || exec "$program" -E -S -c "import sys; del sys.path[0]
$python" "$@"
done
! command -v perl >/dev/null 2>&1 || exec perl -e "$perl" -- "$@"
exec "$@"
`

const programs = [programText('host/ssh/with-terminal.py'), programText('host/ssh/with-terminal.pl')]

/** Returns the command that replaces `sudo -n -- ARGV`. Source: sudo(8), `-S` and `-p`. */
export function sudoArgv(argv: readonly string[], { terminal, password }: SudoNeeds): readonly string[] {
  return [
    ...(terminal ? ['sh', '-c', withTerminal, 'quorate-terminal', ...programs] : []),
    ...(password === undefined ? sudo : ['sudo', '-S', '-p', asks, '--']),
    ...['sh', '-c', asRoot, 'quorate-root'],
    ...argv.slice(sudo.length),
  ]
}

/** Sends the password only when sudo asks for it, and only once. */
function answerSudo(host: Host, channel: SshChannel, password: string | undefined): Promise<void> {
  return new Promise((resolve, reject) => {
    const who = `sudo on ${describeHost(host)}`
    let [said, asked] = ['', false]
    const end = (error?: Error): void => {
      clearTimeout(timer)
      channel.stderr.off('data', take).off('end', refused)
      if (error) return reject(error)
      channel.write('\n')
      resolve()
    }
    const take = (chunk: Buffer): void => {
      said = `${said.slice(-4000)}${chunk.toString()}`
      if (said.includes(allows)) return end()
      if (!said.includes(asks)) return
      if (asked)
        return end(
          new WrongPassword(
            `${who} rejected the password. Fix ${host.ssh.sudoPassword}, which ssh.sudoPassword refers to for this host. ` +
              'To avoid locking the account, the same password will not be tried again for 15 minutes.',
          ),
        )
      ;[said, asked] = ['', true]
      channel.write(`${password}\n`)
    }
    const refused = (): void => {
      channel.resume().once('close', (status?: number | null) => {
        if (status === undefined)
          return end(new ConnectionLost('the connection dropped before sudo responded', false))
        const last = redactedEnd(said.trim().split('\n').at(-1) ?? '', 500)
        const message = `${who} did not run the command. Output: ${JSON.stringify(last)}.${whyNoSudo(said)}`
        // With `passwd_tries=1`, sudo does not ask again.
        end(asked ? new WrongPassword(message) : new ActionError(message))
      })
    }
    const late = () => end(new ActionError(`${who} did not respond within ${interactiveLoginMs / 1000} s.`))
    const timer = setTimeout(late, interactiveLoginMs)
    channel
      .on('error', () => {})
      .stderr.on('data', take)
      .once('end', refused)
  })
}
