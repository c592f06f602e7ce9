import { AsyncLocalStorage } from 'node:async_hooks'
import { connect } from 'node:net'
import timers from 'node:timers/promises'
import { jest } from '@jest/globals'
import { SshHost } from '../../activities/host/ssh/hosts.ts'
import { everyStep } from '../../dsl/program/every-step.ts'
import type { Program } from '../../dsl/program/program.ts'
import { patienceMs, until } from './until.ts'

const isOpen = (port: number): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1', () => resolve(socket.destroy().destroyed))
    socket.on('error', () => resolve(false))
  })

/**
 * Counts an activity's SSH commands, and how many must run one after another. Commands are sent in rounds: a round
 * starts only when the activity can do nothing but wait for its commands. The count therefore does not depend on timing.
 */
export class RoundTrips {
  static readonly #current = new AsyncLocalStorage<RoundTrips>()
  rounds = 0
  commands = 0
  /** The commands that need a session of their own, which costs two more round trips and sshd's processes. */
  sessions = 0
  #busy = 0
  #timer: NodeJS.Timeout | undefined
  readonly #held: (() => void)[] = []

  /** Intercepts the commands of all activities that run in `count`. Returns a function that stops it. */
  static intercept(): () => void {
    // oxlint-disable-next-line typescript/unbound-method -- It is called with its host below.
    const { run } = SshHost.prototype
    const spy = jest.spyOn(SshHost.prototype, 'run').mockImplementation(async function (
      this: SshHost,
      argv,
      options,
    ) {
      const trips = RoundTrips.#current.getStore()
      const port = argv.at(-1)?.includes('/listening-') === true && argv.at(-2)?.split(':')[1]
      if (trips && port) {
        // The test listener stays open while other commands connect to it. Hold them until it listens.
        Object.assign(trips, { commands: trips.commands + 1, sessions: trips.sessions + 1 })
        void RoundTrips.waitFor(until('the test listener', () => isOpen(Number(port))))
        return run.call(this, argv, options)
      }
      if (trips) await trips.#nextRound(options.repeatable !== true)
      return RoundTrips.waitFor(run.call(this, argv, options))
    })
    // An unreferenced timer starts extra queries if a host seems slow, as every host does when commands are held.
    const { setTimeout: sleep } = timers
    const hedges = jest
      .spyOn(timers, 'setTimeout')
      .mockImplementation((ms, value, options) =>
        sleep(options?.ref === false ? patienceMs : ms, value, options),
      )
    return () => [spy, hedges].forEach((each) => each.mockRestore())
  }

  /** Delays the current activity's next round until a call has finished, because more commands may follow it. */
  static waitFor<Value>(call: Promise<Value>): Promise<Value> {
    const trips = RoundTrips.#current.getStore()
    if (!trips) return call
    trips.#change(1)
    return call.finally(() => trips.#change(-1))
  }

  count<Value>(activity: () => Promise<Value>): Promise<Value> {
    return RoundTrips.#current.run(this, activity)
  }

  #nextRound(needsSession: boolean): Promise<void> {
    this.commands++
    if (needsSession) this.sessions++
    return new Promise((resolve) => {
      this.#held.push(resolve)
      this.#change(0)
    })
  }

  #change(by: number): void {
    clearTimeout(this.#timer)
    if ((this.#busy += by) > 0 || this.#held.length === 0) return
    // The worker may still be reading a local file.
    const settle = (): void => {
      const isReading = process.getActiveResourcesInfo().some((kind) => /^FSReq|^CloseReq/.test(kind))
      if (isReading) return void (this.#timer = setTimeout(settle, 1))
      this.rounds++
      for (const send of this.#held.splice(0)) send()
    }
    this.#timer = setTimeout(settle, 1)
  }
}

export interface CountedActivity {
  readonly step: string
  readonly action: string
  readonly trips: RoundTrips
}

/** Adds up the activities of a run. Of concurrent branches, only the longest counts towards `inARow`. */
export function totalOf(activities: readonly CountedActivity[], { steps }: Program) {
  const concurrent = everyStep(steps).filter(
    (step) => step.kind === 'parallel' || (step.kind === 'forEach' && (step.maxParallel ?? 1) > 1),
  )
  const areConcurrent = (one: string, other: string): boolean => {
    const [mine, theirs] = [one.split('/'), other.split('/')]
    const fork = mine.findIndex((segment, at) => segment !== theirs[at])
    const keyOf = (path: string[], length: number) =>
      path
        .slice(0, length)
        .join('/')
        .replaceAll(/\[.*?\]/g, '')
    const isLoop = keyOf(mine, fork + 1) === keyOf(theirs, fork + 1)
    const parent = keyOf(mine, isLoop ? fork + 1 : fork)
    return concurrent.some(({ key, kind }) => key === parent && isLoop === (kind === 'forEach'))
  }
  const depths: number[] = []
  for (const { step, trips } of activities) {
    const before = depths.filter((_, at) => !areConcurrent(step, activities[at]?.step ?? ''))
    depths.push(Math.max(0, ...before) + trips.rounds)
  }
  const sum = (name: 'commands' | 'sessions') => activities.reduce((all, { trips }) => all + trips[name], 0)
  return {
    activities: activities.length,
    inARow: Math.max(0, ...depths),
    commands: sum('commands'),
    sessions: sum('sessions'),
  }
}
