import { z } from 'zod'
import { parseDuration } from '../util/duration.ts'

/** How long Quorate waits for members and hosts, in milliseconds. The keys are those of `timeouts` in the inventory. */
export interface Timeouts {
  /** The first try of a read. */
  readonly read: number
  /** The second try, for a member that accepts connections. */
  readonly retry: number
  /** A request that changes the cluster. A quorum has to write it to disk. */
  readonly write: number
  /** The TCP connection, the key exchange and the login together. */
  readonly sshLogin: number
  /** A command that only reads. */
  readonly sshCommand: number
}

/** `write` is etcd's own limit with its default election timeout: `ReqTimeout` in server/config/config.go. */
const defaults: Timeouts = { read: 2000, retry: 8000, write: 7000, sshLogin: 10_000, sshCommand: 30_000 }

/** Returns the timeouts of a cluster or a host, and those that follow from them. */
export function timeoutsOf({ timeouts }: { readonly timeouts?: Partial<Timeouts> } = {}) {
  const all = { ...defaults, ...timeouts }
  return {
    ...all,
    /** An answer from a member or a host that is asked only once. */
    patient: all.read + all.retry,
    /** Until all members have applied a change. */
    agreement: all.write + all.retry,
    /** An action with which a user's own kind of cluster asks a member. */
    ownKind: all.write + all.retry,
    /** A request that reads or writes many keys. */
    bulk: 2 * (all.write + all.retry),
  }
}

export type AllTimeouts = ReturnType<typeof timeoutsOf>

/** A login that waits for a person, who may have to touch or confirm a key, or for the scripts of a login shell. */
export const interactiveLoginMs = 60_000

function duration(key: keyof Timeouts, least: string, most: string, what: string) {
  const rule = { error: `Write a duration from ${least} to ${most}.` }
  const ms = (text: string) => parseDuration(text) ?? NaN
  return z
    .string(rule)
    .refine((text) => ms(text) >= ms(least) && ms(text) <= ms(most), rule)
    .describe(`${what}: ${least} to ${most}. Default: "${defaults[key] / 1000}s".`)
    .optional()
}

/** The upper limits of reads let an inspection of a frozen member end within the minute that it has. */
export const timeoutsSchema = z.strictObject({
  read: duration('read', '1s', '10s', 'The first try of a read from a member'),
  retry: duration('retry', '1s', '30s', 'The second try of a read, if the member accepts connections'),
  write: duration('write', '2s', '45s', 'A request that changes the cluster'),
  sshLogin: duration(
    'sshLogin',
    '5s',
    '45s',
    'An SSH login, and the silence after which a connection is dead',
  ),
  sshCommand: duration('sshCommand', '5s', '10m', 'A command on a host that only reads'),
})

type TimeoutsSource = z.output<typeof timeoutsSchema>

/** Converts timeouts as the inventory has them. Of several values for a key, the longest counts. Undefined without any. */
export function timeoutsFrom(sources: readonly TimeoutsSource[]): Partial<Timeouts> | undefined {
  const found: Record<string, number> = {}
  for (const [key, text = ''] of sources.flatMap((source) => Object.entries(source)))
    found[key] = Math.max(found[key] ?? 0, parseDuration(text) ?? 0)
  return Object.keys(found).length === 0 ? undefined : found
}
