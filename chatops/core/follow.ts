import type { RunSnapshot, RunSummary } from '../../client/run.ts'
import { watchRun } from '../../client/watch-run.ts'
import type { FollowedRun } from './collections.ts'
import type { GatewayParts } from './gateway-parts.ts'
import { type ChatPlace, isSamePlace, placeKey } from './platform.ts'
import { findDeciders } from './mentions.ts'
import { updateQuestions } from './questions.ts'
import type { Message } from '../message/message.ts'
import { diagnosisMessage, endMessage, runMessage } from '../message/run-message.ts'
import { messageOf } from '../../dsl/util/text.ts'

/**
 * Shows runs in threads. One message shows the status of a run and is edited as the run proceeds. New messages are
 * posted only for questions and for the end. A run does not wait for any of this.
 */
export class Follower {
  readonly #gateway: GatewayParts
  readonly #active = new Map<string, Promise<void>>()
  readonly #starting = new Set<Promise<unknown>>()

  constructor(gateway: GatewayParts) {
    this.#gateway = gateway
  }

  /** Shows a run in a thread until it ends, also across restarts. `first` is what its status message says now. */
  follow(followed: FollowedRun, first?: Message): void {
    const { followedRuns } = this.#gateway
    const key = `${followed.run} ${placeKey(followed.place)}`
    const before = followedRuns.get(key)
    if (before === undefined) followedRuns.put(key, followed)
    this.#begin(key, before ?? followed, first)
  }

  /** Follows the run that `start` starts. */
  async followStarted(start: Promise<string>, followed: Omit<FollowedRun, 'run'>): Promise<void> {
    const begun = start.then((run) => this.follow({ ...followed, run }))
    this.#starting.add(begun)
    await begun.finally(() => this.#starting.delete(begun))
  }

  /** Resolves when the runs that are being started are followed. */
  async started(): Promise<void> {
    await Promise.allSettled(this.#starting)
  }

  follows(run: string): boolean {
    return [...this.#active.keys()].some((key) => key.startsWith(`${run} `))
  }

  /** Notes that the end of a run needs no announcement any more. */
  shown({ id, endedMs = Date.now() }: RunSummary): void {
    const { shownRuns, answerWithinMs } = this.#gateway
    shownRuns.put(id, endedMs, Date.now() + answerWithinMs + 60_000)
  }

  /** The id of the run that a thread shows. */
  runIn(place: ChatPlace): string | undefined {
    if (place.thread === undefined) return undefined
    const runs = this.#gateway.followedRuns.all()
    return runs.findLast(({ value }) => isSamePlace(this.#gateway.messenger.locate(value.place), place))
      ?.value.run
  }

  /** Continues with the runs that an earlier process followed. */
  resume(): void {
    for (const { key, value } of this.#gateway.followedRuns.all()) this.#begin(key, value)
  }

  /** Resolves when no run is followed any more. The gateway's signal ends all of them. */
  async finished(): Promise<void> {
    await Promise.all(this.#active.values())
  }

  #begin(key: string, followed: FollowedRun, first?: Message): void {
    const { followedRuns, metrics, log, signal } = this.#gateway
    if (this.#active.has(key)) return
    const work = this.#show(key, followed, first)
      .catch((error: unknown) => {
        if (signal.aborted) return
        followedRuns.drop(key)
        log(`Stopped following ${followed.run}: ${messageOf(error)}`)
      })
      .finally(() => {
        this.#active.delete(key)
        metrics.following(this.#active.size)
      })
    this.#active.set(key, work)
    metrics.following(this.#active.size)
  }

  async #show(
    key: string,
    { run: id, place, status, account, looks }: FollowedRun,
    first: Message | undefined,
  ): Promise<void> {
    const { connection, messenger, signal, followedRuns, auditUrl } = this.#gateway
    let shown = JSON.stringify(first)
    let lastStatus: RunSnapshot['status']
    for await (const sight of watchRun(connection, id, { everyMs: LOOK_EVERY_MS, signal })) {
      if (sight.kind === 'unreachable') continue
      lastStatus = sight.run.status ?? lastStatus
      // After the end no worker may answer for the run. Its last known status is shown then.
      const run =
        sight.run.open || lastStatus === undefined ? sight.run : { ...sight.run, status: lastStatus }
      const message = runMessage(run)
      const text = JSON.stringify(message)
      // Not awaited, so that the progress does not delay a question.
      if (
        status !== undefined &&
        text !== shown &&
        run.open &&
        !(looks && Date.now() - run.startedMs < QUICK_LOOK_MS)
      )
        messenger.edit(place, status, message, 'status').catch(() => undefined)
      shown = text
      const ahead = status === undefined ? diagnosisMessage(run) : undefined
      if (ahead) await messenger.post(`${id}/diagnosis/${placeKey(place)}`, place, ahead, 'news')
      await updateQuestions(this.#gateway, run, place)
      if (run.open) continue
      const mention = account === undefined ? await findDeciders(this.#gateway, run) : [account]
      const end = endMessage(run, auditUrl, mention)
      if (!looks) await messenger.post(`${id}/end/${placeKey(place)}`, place, end, 'news')
      if (status !== undefined)
        await messenger.edit(place, status, looks ? end : message, looks ? 'answer' : 'status')
      if (place.topic === id) await this.#showOutcome(place, `${id}/end/${placeKey(place)}`, end)
      this.shown(run)
      followedRuns.drop(key)
    }
  }

  /** A room shows only the first message of an incident's thread, so that gets the outcome. */
  async #showOutcome(place: ChatPlace, endKey: string, end: Message): Promise<void> {
    const { messenger, platformStore } = this.#gateway
    const [{ thread }, posted] = [messenger.locate(place), platformStore.posted(endKey)]
    if (thread === undefined || (typeof posted === 'object' && posted.id === thread)) return
    const lines = [
      ...end.lines.slice(0, 1),
      ...(platformStore.kept('root').get(thread) ?? end.lines.slice(1)),
    ]
    await messenger.edit({ room: place.room }, thread, { lines }, 'news')
  }
}

const LOOK_EVERY_MS = 1_000
/** The progress of a run that only reads is not worth an edit before this time. */
const QUICK_LOOK_MS = 10_000
