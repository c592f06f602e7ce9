import type { Host, Inventory } from '../../../dsl/inventory/inventory.ts'
import { ActionError, InputError } from '../../common/failure.ts'
import { hostNamed } from '../../common/look-up.ts'
import { Connection } from './connection.ts'
import { type ConnectSettings, connectSettingsOf } from './login.ts'
import { logInWithOpenSsh } from './openssh-login.ts'
import { logInWithSsh2 } from './ssh2-login.ts'
import { SilentHosts } from './silent-hosts.ts'
import { logInLocally } from './local-login.ts'

/** Shares one connection per host. Opens it on first use and reopens it if it drops. */
export class ConnectionPool {
  readonly #inventory: Inventory
  readonly #settings: Partial<ConnectSettings>
  readonly #connections = new Map<string, Promise<Connection>>()
  /** Hosts whose SSH server has sent its banner and whose login is still in progress. */
  readonly #greeted = new Set<string>()
  /** Hosts where a login has been attempted, successfully or not. */
  readonly #tried = new Set<string>()
  /** When each host's last successful login completed. */
  readonly #loggedInMs = new Map<string, number>()
  readonly #silent = new SilentHosts()
  #closed = false

  constructor(inventory: Inventory, settings: Partial<ConnectSettings> = {}) {
    this.#inventory = inventory
    this.#settings = settings
  }

  /** Returns an open connection. Throws if the login fails; the next call tries again. */
  async connection(name: string): Promise<Connection> {
    const existing = this.#connections.get(name)
    if (existing === undefined) return this.#open(name)
    const connection = await existing
    if (connection.open) return connection
    this.#forget(name, existing)
    return this.connection(name)
  }

  /**
   * Waits for a login in progress if the host or its bastion has started responding. Returns true if that login
   * succeeds, or if a login succeeded after `sinceMs`. `ssh` does not report its proxy's progress, so the first OpenSSH
   * login is always awaited.
   */
  async finishLogin(name: string, sinceMs: number): Promise<boolean> {
    const opening = this.#connections.get(name)
    if (opening === undefined) return false
    if ((this.#loggedInMs.get(name) ?? 0) > sinceMs) return true
    const { via, openssh } = this.#inventory.hosts[name]?.ssh ?? {}
    const isFirst = openssh !== undefined && !this.#tried.has(name)
    if (!isFirst && !this.#greeted.has(name)) return via !== undefined && this.finishLogin(via, sinceMs)
    return opening.then(
      () => true,
      () => false,
    )
  }

  async close(): Promise<void> {
    this.#closed = true
    const all = [...this.#connections.values()]
    this.#connections.clear()
    const opened = await Promise.allSettled(all)
    await Promise.all(opened.map(async (one) => (one.status === 'fulfilled' ? one.value.close() : undefined)))
  }

  #open(name: string): Promise<Connection> {
    if (this.#closed) throw new Error('The SSH connection pool is closed.')
    const opening = this.#connect(hostNamed(this.#inventory, name))
    this.#connections.set(name, opening)
    opening.then(
      (connection) => connection.closed.then(() => this.#forget(name, opening)),
      () => this.#forget(name, opening),
    )
    return opening
  }

  async #connect(host: Host): Promise<Connection> {
    if (host.ssh.without === 'local') return new Connection(host, logInLocally(), async () => logInLocally())
    if (host.ssh.without) throw new ActionError(`There is no login on ${host.name} ("transport: none").`)
    refuseLoop(this.#inventory.hosts, host)
    const { via: bastion, openssh } = host.ssh
    const via = bastion === undefined || openssh ? undefined : await this.connection(bastion)
    let over = false
    const onGreeting = () => void (over || this.#greeted.add(host.name))
    const settings = { ...connectSettingsOf(host), ...this.#settings, onGreeting }
    const logIn = (given: ConnectSettings = settings) =>
      openssh ? logInWithOpenSsh(this.#inventory.hosts, host, given) : logInWithSsh2(host, via, given)
    try {
      const login = await this.#silent.reach(host.name, (reachTimeoutMs) =>
        logIn({ ...settings, reachTimeoutMs }),
      )
      this.#loggedInMs.set(host.name, Date.now())
      return new Connection(host, login, logIn)
    } finally {
      over = true
      this.#tried.add(host.name)
      this.#greeted.delete(host.name)
    }
  }

  #forget(name: string, connection: Promise<Connection>): void {
    if (this.#connections.get(name) === connection) this.#connections.delete(name)
  }
}

/** Refuses a loop of `via` hosts, which would wait for each other forever. */
function refuseLoop(hosts: Readonly<Record<string, Host>>, start: Host): void {
  const path = [start.name]
  for (let next = start.ssh.via; next !== undefined; next = hosts[next]?.ssh.via) {
    path.push(next)
    if (path.indexOf(next) < path.length - 1) {
      throw new InputError(
        `The inventory's ssh.via settings form a loop: ${path.join(' -> ')}. Remove one of them.`,
      )
    }
  }
}
