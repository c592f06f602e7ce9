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
  /** The privilege prefix of each shell in the pool, or of the promise of one. */
  readonly #open = new Map<object, string>()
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
    const isBusy =
      this.#most > 0 && this.#isFull(wanted) && !this.#idle.some((each) => each.rights === wanted)
    return isBusy ? this.#next(wanted) : this.#takeNow(rights)
  }

  /** Takes a shell without waiting, and lets the pool replace it. */
  async borrow(rights: readonly string[]): Promise<OpenShell | undefined> {
    const shell = await this.#takeNow(rights)
    if (shell) this.#open.delete(shell)
    return shell
  }

  /** One slot is reserved for commands that need different privileges. */
  #isFull(wanted: string): boolean {
    const alike = [...this.#open.values()].filter((each) => each === wanted).length
    return this.#open.size >= this.#most || alike >= this.#most - 1
  }

  async #takeNow(rights: readonly string[]): Promise<OpenShell | undefined> {
    const wanted = rights.join(' ')
    const idle = this.#idle.find((each) => each.rights === wanted)
    if (idle) return this.#remove(idle).shell
    if (this.#isFull(wanted)) return undefined
    const starting = this.#start(rights)
    this.#open.set(starting, wanted)
    try {
      const channel = await starting
      const shell = new OpenShell(channel)
      this.#open.set(shell, wanted)
      channel.once('close', () => this.#forget(shell))
      return shell
    } catch {
      // The host allows only a few sessions, so do not use any of them for pooled shells.
      this.#most = 0
      for (const each of [...this.#idle]) this.#remove(each).shell.close()
      return undefined
    } finally {
      this.#open.delete(starting)
    }
  }

  #forget(shell: OpenShell): void {
    this.#open.delete(shell)
    const idle = this.#idle.find((each) => each.shell === shell)
    if (idle) this.#remove(idle)
  }

  /** Returns a shell to the pool. It is closed after a minute without use. */
  keep(shell: OpenShell, rights: readonly string[]): void {
    const isSurplus = !this.#open.has(shell) && this.#isFull(rights.join(' '))
    if (this.#most === 0 || isSurplus || shell.isClosed) return shell.close()
    this.#open.set(shell, rights.join(' '))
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
