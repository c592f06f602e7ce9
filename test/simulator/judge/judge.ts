import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import { hasKey } from '../world/data.ts'
import { serves, servingLeaders } from '../world/raft.ts'
import { answersSsh, type Process, processesOf, type World } from '../world/world.ts'
import {
  canBeCompared,
  copiesIn,
  isInReach,
  isLackedByQuorum,
  proves,
  runningTwice,
  servedDatabases,
  type Write,
} from './truth.ts'
import { type Circumstance, circumstances, signatureOf, type Violation } from './violation.ts'

export const keysText = (writes: readonly Write[]): string =>
  `${writes
    .slice(0, 4)
    .map(({ key }) => key)
    .join(', ')}${writes.length > 4 ? ` and ${writes.length - 4} more` : ''}`

/** Keeps the list of acknowledged writes, and watches over safety. */
export class Judge {
  /** The story in plain words. */
  readonly lines: string[] = []
  readonly writes: Write[] = []
  readonly violations: Violation[] = []
  /** The hosts that an approver has confirmed to stay off. */
  readonly confirmedOff = new Set<string>()
  readonly circumstances = new Set<Circumstance>()
  /** True if an approver has given up the writes of some copies only: by a removal, a replacement or a start. */
  hasRemovedOwnWrites = false
  readonly world: World
  readonly cluster: () => Cluster
  /** The members whose data a person has put on several hosts. */
  readonly #cloned = new Set<string>()
  /** For each etcd process: true if a person or a boot has started it. */
  readonly #isByHand = new WeakMap<Process, boolean>()
  /** The processes that were running when the last accident happened. */
  readonly #bystanders = new WeakSet<Process>()
  #twice: readonly string[] = []
  #clusters = 0
  #isTampered = false

  constructor(world: World, cluster: () => Cluster) {
    this.world = world
    this.cluster = cluster
  }

  report(rule: Violation['rule'], cause: string, text: string): void {
    const circumstance =
      rule === 'crash' ? undefined : circumstances.find((one) => this.circumstances.has(one))
    const violation = { rule, cause, text, circumstance, atLine: this.lines.length }
    if (!this.violations.some((one) => signatureOf(one) === signatureOf(violation)))
      this.violations.push(violation)
  }

  acknowledge(write: Write): void {
    this.writes.push({ ...write, isConcealed: isLackedByQuorum(this.world, write.key) })
  }

  /** A member that someone started with another history may only begin to serve once the clients write. */
  afterWrites(): void {
    const serving = processesOf(this.world).filter(serves)
    for (const write of this.writes) {
      const lacking = serving.filter(({ data }) => !hasKey(data.database, write.key))
      write.isConcealed ||=
        lacking.length > 0 &&
        lacking.every((one) => this.#isByHand.get(one) !== false || this.#bystanders.has(one))
    }
  }

  /** Returns the writes that Quorate must account for: it has to assume them, or could have seen them. */
  owed(): readonly Write[] {
    return this.writes.filter((one) => !one.isSettled && (!one.isConcealed || one.wasInReach))
  }

  /** Call this whenever Quorate looks at the hosts. */
  noteReach(): void {
    this.#noteCircumstances()
    const copies = copiesIn(this.world).filter((one) => isInReach(one, this.cluster()))
    for (const write of this.writes) write.wasInReach ||= copies.some((one) => proves(one, write.key))
  }

  /** `isBoot`: hosts have only booted, so what runs on them is up to the fences that Quorate has set. */
  afterAccident(isBoot = false): void {
    const { world } = this
    for (const one of processesOf(world)) this.#bystanders.add(one)
    if (isBoot) this.#watchProcesses('a boot')
    else {
      const ids = world.hosts.flatMap(({ data }) => (data ? `${data.clusterId}/${data.memberId}` : []))
      for (const id of ids.filter((one, at) => ids.indexOf(one) !== at)) this.#cloned.add(id)
      this.#isTampered ||= this.writes.some(({ key }) => isLackedByQuorum(world, key))
      this.#watchProcesses('')
    }
    const copies = copiesIn(world).filter((one) => isInReach(one, this.cluster()))
    for (const write of this.writes) {
      write.isConcealed ||= isLackedByQuorum(world, write.key) || this.#isMissing(write)
      write.wasInReach &&= copies.some(({ has }) => has(write.key))
    }
    this.#noteCircumstances()
  }

  #noteCircumstances(): void {
    const { members, leftOut = [] } = this.cluster()
    const known = new Set([...Object.values(members), ...leftOut])
    const { hosts } = this.world
    if (hosts.some(({ unmounted }) => unmounted)) this.circumstances.add('with a disk that was not mounted')
    if (hosts.some(({ data }) => data?.lacksLog && data.database.applied > 0))
      this.circumstances.add('with a deleted log')
    if (hosts.some(({ name, data }) => data && !known.has(name)))
      this.circumstances.add('with a member that the inventory does not have')
    if (hosts.some(({ isStarted, process, data }) => isStarted && !process && data?.clusterId === ''))
      this.circumstances.add('while an empty member keeps restarting')
    const copies = copiesIn(this.world).filter((one) => isInReach(one, this.cluster()))
    const isUnmarked = ({ key }: Write) =>
      copies.some(({ has }) => has(key)) && !copies.some((one) => proves(one, key))
    if (this.writes.some(isUnmarked))
      this.circumstances.add('with a write that no log in reach marks as committed')
    const clusters = new Set(hosts.flatMap(({ data }) => data?.clusterId || []))
    if (clusters.size > 1 || this.writes.some(({ isConcealed }) => isConcealed))
      this.circumstances.add('among diverged histories')
  }

  afterChange(runbook: string): void {
    this.#watchProcesses(runbook)
    const missing = this.writes.filter((one) => !one.isSettled && this.#isMissing(one))
    // An operator has promised that these hosts stay off.
    if (
      processesOf(this.world)
        .filter(serves)
        .every(({ host }) => this.confirmedOff.has(host.name))
    )
      for (const write of missing) write.isConcealed = true
    const { lease } = servingLeaders(this.world)[0]?.data.database ?? {}
    const taken = missing.find((one) => lease && one.lease && one.lease > lease && !one.isConcealed)
    if (taken)
      this.report(
        'lock-revived',
        runbook,
        `The lock is back with ${lease}, although ${taken.lease} has taken it.`,
      )
    for (const write of missing) write.isSettled = write.isAnnounced === true
    this.#requireAnnounced(
      missing.filter(({ isConcealed }) => !isConcealed),
      runbook,
    )
  }

  /** Call this when Quorate has nothing urgent to say any more. */
  atAllClear(): void {
    const [leader] = servingLeaders(this.world)
    const telling = copiesIn(this.world).filter(
      (one) => isInReach(one, this.cluster()) && leader && canBeCompared(one, leader),
    )
    const isProvable = ({ key, isConcealed }: Write) => !isConcealed || telling.some(({ has }) => has(key))
    this.#requireAnnounced(
      this.owed().filter((one) => this.#isMissing(one) && (isProvable(one) || !this.#isKept(one))),
      'nothing is urgent',
    )
  }

  #isKept({ key }: Write): boolean {
    return copiesIn(this.world).some((one) => isInReach(one, this.cluster()) && one.has(key))
  }

  #isMissing({ key }: Write): boolean {
    return servedDatabases(this.world).some((database) => !hasKey(database, key))
  }

  #requireAnnounced(missing: readonly Write[], cause: string): void {
    const lost = missing.filter(({ isAnnounced }) => !isAnnounced)
    if (lost.length > 0) this.report('write-lost', cause, `The cluster serves without ${keysText(lost)}.`)
    for (const write of missing) write.isSettled = true
  }

  /** `cause` is "" if a person is to blame. */
  #watchProcesses(cause: string): void {
    const twice = runningTwice(this.world)
    const { leftOut = [] } = this.cluster()
    // A run does not touch a host that was left out before it, and the inspection reports a cluster there.
    const leaders = servingLeaders(this.world).filter(
      (one) => !(this.#isByHand.get(one) && leftOut.includes(one.host.name)),
    )
    const isBoot = cause === 'a boot'
    for (const one of processesOf(this.world))
      if (!this.#isByHand.has(one)) this.#isByHand.set(one, isBoot || cause === '')
    const second = twice.find((id) => !this.#twice.includes(id) && !(isBoot && this.#cloned.has(id)))
    if (cause && second) this.report('runs-twice', cause, `Member ${second} runs twice.`)
    const hosts = this.world.hosts.filter(({ process }) => process?.leader).map(({ name }) => name)
    const isHidden = ({ host }: Process) => this.confirmedOff.has(host.name) && !answersSsh(host)
    const isAnnounced =
      leaders.some(isHidden) ||
      (isBoot && (this.#isTampered || hosts.some((host) => this.confirmedOff.has(host))))
    if (cause && leaders.length > Math.max(1, this.#clusters) && !isAnnounced)
      this.report(
        'split',
        cause,
        `The leaders on ${leaders.map(({ host }) => host.name).join(' and ')} both accept writes.`,
      )
    this.#twice = twice
    this.#clusters = leaders.length
  }
}
