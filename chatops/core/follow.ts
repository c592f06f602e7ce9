import type { RunSnapshot, RunSummary } from '../../client/run.ts'
import { watchRun } from '../../client/watch-run.ts'
import type { RunPhase } from '../../workflows/contract/ports.ts'
import { isFinalPhase } from '../../views/run/run.ts'
import type { FollowedRun } from './collections.ts'
import type { GatewayParts } from './gateway-parts.ts'
import { type ChatPlace, isSamePlace, placeKey } from './platform.ts'
import { findDeciders } from './mentions.ts'
import { updateQuestions } from './questions.ts'
import type { Message } from '../message/message.ts'
import { diagnosisMessage, endMessage, runMessage } from '../message/run-message.ts'
import { messageOf } from '../../dsl/util/text.ts'

/**
 * Shows runs in threads. Each run has one status message, which is edited as the run progresses. New messages are
 * posted only for questions and for the result. None of this blocks the run.
 */
export class Follower {
  readonly #gateway: GatewayParts
  readonly #active = new Map<string, Promise<void>>()
  /** The runs that somebody in a room has decided on or asked to see. */
  readonly #attended = new Set<string>()
  readonly #starting = new Set<Promise<unknown>>()

  constructor(gateway: GatewayParts) {
    this.#gateway = gateway
  }

  /**
   * Shows a run in a thread until it finishes, even across restarts. `first` is the current content of its status
   * message.
   */
  follow(followed: FollowedRun, first?: Message): void {
    const { followedRuns } = this.#gateway
    const key = `${followed.run} ${placeKey(followed.place)}`
    const before = followedRuns.get(key)
    if (before === undefined) followedRuns.put(key, followed)
    this.#begin(key, before ?? followed, first)
  }

  /** Follows the run whose ID `start` resolves to. */
  async followStarted(start: Promise<string>, followed: Omit<FollowedRun, 'run'>): Promise<void> {
    const begun = start.then((run) => this.follow({ ...followed, run }))
    this.#starting.add(begun)
    await begun.finally(() => this.#starting.delete(begun))
  }

  /** Resolves once all runs that are currently starting are being followed. */
  async started(): Promise<void> {
    await Promise.allSettled(this.#starting)
  }

  attend(run: string): void {
    if (this.follows(run)) this.#attended.add(run)
  }

  follows(run: string): boolean {
    return [...this.#active.keys()].some((key) => key.startsWith(`${run} `))
  }

  /** Records that a run's result no longer needs to be announced. */
  shown({ id, endedMs = Date.now() }: RunSummary): void {
    const { shownRuns, answerWithinMs } = this.#gateway
    shownRuns.put(id, endedMs, Date.now() + answerWithinMs + 60_000)
  }

  /** Returns the ID of the run that a thread shows, or showed last. */
  runIn(place: ChatPlace): string | undefined {
    if (place.thread === undefined) return undefined
    const { followedRuns, messenger, platformStore } = this.#gateway
    const active = followedRuns
      .all()
      .findLast(({ value }) => isSamePlace(messenger.locate(value.place), place))
    return active?.value.run ?? platformStore.kept('finished').get(placeKey(place))
  }

  /** Resumes following the runs that a previous process was following. */
  resume(): void {
    for (const { key, value } of this.#gateway.followedRuns.all()) this.#begin(key, value)
  }

  /** Resolves when no runs are being followed. Aborting the gateway's signal stops following all of them. */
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
        if (!this.follows(followed.run)) this.#attended.delete(followed.run)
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
    const { connection, messenger, signal, followedRuns, auditUrl, platformStore } = this.#gateway
    const closing = new Map<string, Promise<void>>()
    let shown: { readonly text: string; readonly phase?: RunPhase } = {
      text: JSON.stringify(first),
      ...(first === undefined && { phase: 'starting' }),
    }
    let lastStatus: RunSnapshot['status']
    for await (const sight of watchRun(connection, id, { everyMs: LOOK_EVERY_MS, signal })) {
      if (sight.kind === 'unreachable') continue
      lastStatus = sight.run.status ?? lastStatus
      // Once the run has finished, no worker may be available to report its status, so use the last known status.
      const run =
        sight.run.open || lastStatus === undefined ? sight.run : { ...sight.run, status: lastStatus }
      const message = runMessage(run)
      const [text, { phase = 'starting' }] = [JSON.stringify(message), run]
      const isAttended = account !== undefined || this.#attended.has(id)
      const isTooEarly = (looks || phase === 'starting') && Date.now() - run.startedMs < FIRST_EDIT_MS
      // A run in a final phase is about to close, and only its result says whether all is well.
      const isActive = run.open && !isFinalPhase(phase)
      if (status !== undefined && text !== shown.text && isActive && !isTooEarly) {
        const hasMovedOn = isAttended && phase !== shown.phase && standingStill.has(shown.phase)
        // Not awaited, so that progress updates do not delay a question.
        messenger.edit(place, status, message, hasMovedOn ? 'progress' : 'status').catch(() => undefined)
        shown = { text, phase }
      } else if (shown.phase === undefined) shown = { ...shown, phase }
      const urgency = isAttended ? 'answer' : 'news'
      const ahead = status === undefined ? diagnosisMessage(run) : undefined
      if (ahead) await messenger.post(`${id}/diagnosis/${placeKey(place)}`, place, ahead, 'news')
      await updateQuestions(this.#gateway, run, place, { closing, urgency })
      if (run.open) continue
      const mention = account === undefined ? await findDeciders(this.#gateway, run) : [account]
      const end = endMessage(run, auditUrl, mention)
      if (!looks) await messenger.post(`${id}/end/${placeKey(place)}`, place, end, urgency)
      platformStore.kept('finished').put(placeKey(messenger.locate(place)), id, Date.now() + THREAD_KEPT_MS)
      if (status !== undefined)
        await messenger.edit(place, status, looks ? end : message, looks ? 'answer' : 'status')
      await Promise.all(closing.values())
      if (place.topic === id) await this.#showOutcome(place, `${id}/end/${placeKey(place)}`, end)
      this.shown(run)
      followedRuns.drop(key)
    }
  }

  /**
   * Adds the outcome to the first message of an incident's thread, because only that message is visible in the room.
   */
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
/** A run that is starting or read-only gets no progress updates until it is this old. */
const FIRST_EDIT_MS = 10_000
const THREAD_KEPT_MS = 30 * 86_400_000

/** The phases that a user's decision ends. A status message must not stay in one of them. */
const standingStill: ReadonlySet<RunPhase | undefined> = new Set(['starting', 'waiting', 'paused'] as const)
