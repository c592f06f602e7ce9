import type { SshChannel } from './login.ts'
import { OpenShell } from './open-shell.ts'

/** Starts a shell that reads commands from its stdin. `rights` is a command prefix, such as sudo. */
type StartShell = (rights: readonly string[]) => Promise<SshChannel>

/**
 * A pool of shells on a host for commands that can be repeated. Idle shells stay open for a minute. Opening a session per command
 * would take several times longer than the command itself, because sshd, PAM and sudo each start processes.
 */
export class Shells {
  readonly #start: StartShell
  readonly #idle: Idle[] = []
  readonly #waiting: Waiting[] = []
  /** The privilege prefix of each open shell. */
  readonly #open: string[] = []
  #most = MOST

  constructor(start: StartShell) {
    this.#start = start
  }

  /**
   * Returns an idle shell. If all are busy, waits briefly, because most commands are short. Returns undefined if none
   * becomes free in time.
   */
  async take(rights: readonly string[]): Promise<OpenShell | undefined> {
    const wanted = rights.join(' ')
    const idle = this.#idle.find((each) => each.rights === wanted)
    if (idle) return this.#remove(idle).shell
    if (this.#most === 0) return undefined
    const alike = this.#open.filter((each) => each === wanted).length
    // Reserve one slot for commands that need different privileges.
    if (this.#open.length >= this.#most || alike >= this.#most - 1) return this.#next(wanted)
    this.#open.push(wanted)
    const forget = () => this.#open.splice(this.#open.indexOf(wanted), 1)
    try {
      const channel = await this.#start(rights)
      channel.once('close', forget)
      return new OpenShell(channel)
    } catch {
      // The host allows only a few sessions, so do not use any of them for pooled shells.
      forget()
      this.#most = 0
      for (const each of [...this.#idle]) this.#remove(each).shell.close()
      return undefined
    }
  }

  /** Returns a shell to the pool. It is closed after a minute without use. */
  keep(shell: OpenShell, rights: readonly string[]): void {
    if (this.#most === 0) return shell.close()
    const [next, ...later] = this.#waiting.filter((each) => each.rights === rights.join(' '))
    // The queue is moving, so keep waiting. Extra sessions would only slow down a busy host.
    for (const { timer } of later) timer.refresh()
    if (next) return next.give(shell)
    const timer = setTimeout(() => this.#remove(idle).shell.end(), IDLE_MS).unref()
    const idle: Idle = { shell, rights: rights.join(' '), timer }
    this.#idle.push(idle)
  }

  #next(rights: string): Promise<OpenShell | undefined> {
    return new Promise((resolve) => {
      const give = (shell?: OpenShell): void => {
        clearTimeout(timer)
        this.#waiting.splice(this.#waiting.indexOf(waiting), 1)
        resolve(shell)
      }
      const timer = setTimeout(give, WAIT_MS)
      const waiting: Waiting = { rights, give, timer }
      this.#waiting.push(waiting)
    })
  }

  #remove(idle: Idle): Idle {
    clearTimeout(idle.timer)
    this.#idle.splice(this.#idle.indexOf(idle), 1)
    return idle
  }
}

interface Idle {
  readonly shell: OpenShell
  readonly rights: string
  readonly timer: NodeJS.Timeout
}

interface Waiting {
  readonly rights: string
  readonly give: (shell?: OpenShell) => void
  readonly timer: NodeJS.Timeout
}

const MOST = 4
/** About as long as it takes to open a separate session. */
const WAIT_MS = 100
const IDLE_MS = 60_000
