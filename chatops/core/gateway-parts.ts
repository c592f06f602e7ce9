import type { TemporalConnection } from '../../client/connection.ts'
import type { SigningKey } from '../../client/signing.ts'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import type { Policy } from '../../dsl/policy/policy.ts'
import type { ListedProgram } from '../../dsl/program/listing.ts'
import type { Draft, FollowedRun, PlanOffer, PostedQuestion } from './collections.ts'
import type { Message } from '../message/message.ts'
import type { FoundRecoveries } from '../message/recoveries-message.ts'
import type { Messenger } from './messenger.ts'
import type { Metrics } from './metrics.ts'
import type { ChatPlace, Platform, Rate } from './platform.ts'
import type { ChatStore, Collection, PlatformStore } from './store.ts'

export interface GatewayOptions {
  readonly platform: Platform
  readonly store: ChatStore
  /** The Temporal client. */
  readonly connection: TemporalConnection
  readonly files: GatewayFiles
  /** Lists recoveries from the audit log, newest first. Throws `Rejected` if the log cannot be read. */
  readonly readRecoveries: (query: RecoveriesQuery) => Promise<FoundRecoveries>
  /** The key that signs decisions. Its public key is in the policy. */
  readonly key: SigningKey
  readonly metrics: Metrics
  readonly log: (line: string) => void
  /** Called once, when the gateway starts receiving events. */
  readonly ready: () => void
  /** How long a plan or a question can be answered after it was shown. */
  readonly answerWithinMs: number
  /** The URL of `quorate audit serve`, for links to reports. */
  readonly auditUrl?: string
  /** The delay before the first reminder about an unanswered question. */
  readonly remindAfterMs: number
  /** Overrides the platform's rate limit. */
  readonly rate?: Rate | undefined
  /** Whether to post to the first configured room about runs that were started outside chat. */
  readonly announces: boolean
}

export interface RecoveriesQuery {
  /** `cluster` is "" for a run without one. */
  readonly maySee: (kind: { readonly runbook: string; readonly cluster: string }) => boolean
  readonly cluster?: string | undefined
  /** A run's ID, or a part of it. */
  readonly run?: string
  readonly offset: number
  readonly limit: number
}

/** The dependencies of `Follower`. */
export interface GatewayParts extends GatewayOptions {
  readonly platformStore: PlatformStore
  readonly drafts: Collection<Draft>
  readonly offers: Collection<PlanOffer>
  readonly questions: Collection<PostedQuestion>
  readonly closedQuestions: Collection<PostedQuestion>
  readonly followedRuns: Collection<FollowedRun>
  readonly shownRuns: Collection<number>
  readonly messenger: Messenger
  /** Aborts when the gateway stops. */
  readonly signal: AbortSignal
}

/** The dependencies of the event handlers. */
export interface Gateway extends GatewayParts {
  readonly follower: {
    /** Shows a run in a thread until it finishes, even across restarts. */
    follow(followed: FollowedRun, first?: Message): void
    /** Follows the run whose ID `start` resolves to. */
    followStarted(start: Promise<string>, followed: Omit<FollowedRun, 'run'>): Promise<void>
    /** Returns the ID of the run that a thread shows, or showed last. */
    runIn(place: ChatPlace): string | undefined
    /** Notes that somebody in the room has decided on a run or asked to see it, and is waiting for its messages. */
    attend(run: string): void
  }
}

/** The files that the gateway shares with the workers. They are reread for each request. */
export interface GatewayFiles {
  /** The valid runbooks, by name. */
  programs(): Promise<ReadonlyMap<string, ListedProgram>>
  /** The file paths of the runbooks that have errors, by runbook name. */
  broken(): Promise<ReadonlyMap<string, string>>
  /** Undefined if the gateway has no inventory, in which case only the worker validates names. */
  inventory(): Promise<Pick<Inventory, 'clusters' | 'groups' | 'hosts'> | undefined>
  /** Throws if the policy cannot be read, which causes the request to be refused. */
  policy(): Promise<Policy>
}

export const brokenText = (name: string, file: string): string =>
  `Runbook "${name}" has errors. Run \`quorate lint ${file}\` to list them.`
