import type { TemporalConnection } from '../../client/connection.ts'
import type { SigningKey } from '../../client/signing.ts'
import type { Draft, FollowedRun, PlanOffer, PostedQuestion } from './collections.ts'
import type { Message } from '../message/message.ts'
import type { Messenger } from './messenger.ts'
import type { Metrics } from './metrics.ts'
import type { ChatPlace, Platform, Rate } from './platform.ts'
import type { GatewayFiles } from './gateway-files.ts'
import type { ChatStore, Collection, PlatformStore } from './store.ts'

export interface GatewayOptions {
  readonly platform: Platform
  readonly store: ChatStore
  /** The client for Temporal. */
  readonly connection: TemporalConnection
  readonly files: GatewayFiles
  /** Signs decisions. The policy contains its public key. */
  readonly key: SigningKey
  readonly metrics: Metrics
  readonly log: (line: string) => void
  /** Called once, when the gateway receives events. */
  readonly ready: () => void
  /** How long a plan or a question can be answered after it was shown. */
  readonly answerWithinMs: number
  /** The address of `quorate audit serve`, for links to reports. */
  readonly auditUrl?: string
  /** The time until the first reminder of a question. */
  readonly remindAfterMs: number
  /** Replaces the rate of the platform. */
  readonly rate?: Rate | undefined
  /** Shows the runs that were started elsewhere, in the first room. */
  readonly announces: boolean
}

/** Everything that the follower of runs needs. */
export interface GatewayParts extends GatewayOptions {
  readonly platformStore: PlatformStore
  readonly drafts: Collection<Draft>
  readonly offers: Collection<PlanOffer>
  readonly questions: Collection<PostedQuestion>
  readonly followedRuns: Collection<FollowedRun>
  readonly shownRuns: Collection<number>
  readonly messenger: Messenger
  /** Aborts when the gateway stops. */
  readonly signal: AbortSignal
}

/** Everything that the handlers of events need. */
export interface Gateway extends GatewayParts {
  readonly follower: {
    /** Shows a run in a thread until it ends, also across restarts. */
    follow(followed: FollowedRun, first?: Message): void
    /** Follows the run that `start` starts. */
    followStarted(start: Promise<string>, followed: Omit<FollowedRun, 'run'>): Promise<void>
    /** The id of the run that a thread shows. */
    runIn(place: ChatPlace): string | undefined
  }
}
