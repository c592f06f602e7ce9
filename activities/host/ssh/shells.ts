import type { SshChannel } from './login.ts'
import { OpenShell } from './open-shell.ts'

/** Starts a shell that reads commands from its stdin. `rights` is the beginning of its command line, such as sudo. */
type StartShell = (rights: readonly string[]) => Promise<SshChannel>

/**
 * Shells on a host that stay open for a minute, for commands that change nothing. A session for each command costs
 * several times as much as the command itself, because sshd, PAM and sudo start processes for it.
 */
export class Shells {
  readonly #start: StartShell
  readonly #idle: Idle[] = []
  readonly #waiting: Waiting[] = []
  /** The rights of each open shell. */
  readonly #open: string[] = []
  #most = MOST

  constructor(start: StartShell) {
    this.#start = start
  }

  /**
   * Returns a shell that runs no command. If all are busy, waits for one, because most commands are short. Returns
   * undefined if none gets free for a moment.
   */
  async take(rights: readonly string[]): Promise<OpenShell | undefined> {
    const wanted = rights.join(' ')
    const idle = this.#idle.find((each) => each.rights === wanted)
    if (idle) return this.#remove(idle).shell
    if (this.#most === 0) return undefined
    const alike = this.#open.filter((each) => each === wanted).length
    // One place stays free for commands with other rights.
    if (this.#open.length >= this.#most || alike >= this.#most - 1) return this.#next(wanted)
    this.#open.push(wanted)
    const forget = () => this.#open.splice(this.#open.indexOf(wanted), 1)
    try {
      const channel = await this.#start(rights)
      channel.once('close', forget)
      return new OpenShell(channel)
    } catch {
      // The host allows few sessions, so other commands need all of them.
      forget()
      this.#most = 0
      for (const each of [...this.#idle]) this.#remove(each).shell.close()
      return undefined
    }
  }

  /** Keeps a shell for the next command. Closes it if there is none for a minute. */
  keep(shell: OpenShell, rights: readonly string[]): void {
    if (this.#most === 0) return shell.close()
    const [next, ...later] = this.#waiting.filter((each) => each.rights === rights.join(' '))
    // The queue moves. Sessions of their own would only make a busy host slower.
    for (const { timer } of later) timer.refresh()
    if (next) return next.give(shell)
    const timer = setTimeout(() => this.#remove(idle).shell.close(), IDLE_MS).unref()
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
/** A session of its own takes about as long. */
const WAIT_MS = 100
const IDLE_MS = 60_000
