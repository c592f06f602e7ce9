import { z } from 'zod'
import { parseDuration } from '../util/duration.ts'

/** How long Quorate waits for members and hosts, in milliseconds. `timeoutsSchema` describes the keys. */
export type Timeouts = Readonly<typeof defaults>

/**
 * The default for `write` is etcd's own request timeout at the default election timeout. Source: `ReqTimeout` in
 * server/config/config.go.
 */
const defaults = { read: 2000, retry: 8000, write: 7000, sshLogin: 10_000, sshCommand: 30_000 }

/** Returns the timeouts of a cluster or host, including derived ones. */
export function timeoutsOf({ timeouts }: { readonly timeouts?: Partial<Timeouts> } = {}) {
  const all = { ...defaults, ...timeouts }
  return {
    ...all,
    /** How long to wait for a member or host that is queried only once. */
    patient: all.read + all.retry,
    /** How long to wait for all members to apply a change. */
    agreement: all.write + all.retry,
    /** An action that queries a member of a custom cluster kind. */
    ownKind: all.write + all.retry,
    /** A request that reads or writes many keys. */
    bulk: 2 * (all.write + all.retry),
    /** How long a recovery repeats a request that keeps failing. */
    stall: 8 * (all.write + all.retry),
  }
}

export type AllTimeouts = ReturnType<typeof timeoutsOf>

/** The timeout for a slow login, which waits for login shell scripts or for a user to touch or confirm a key. */
export const interactiveLoginMs = 60_000

function duration(key: keyof Timeouts, least: string, most: string, what: string) {
  const rule = { error: `This must be a duration between ${least} and ${most}.` }
  const ms = (text: string) => parseDuration(text) ?? NaN
  return z
    .string(rule)
    .refine((text) => ms(text) >= ms(least) && ms(text) <= ms(most), rule)
    .describe(`${what}: ${least} to ${most}. Default: "${defaults[key] / 1000}s".`)
    .optional()
}

/** `read` and `retry` are capped so that inspecting a frozen member finishes within the one-minute inspection limit. */
export const timeoutsSchema = z.strictObject({
  read: duration('read', '1s', '10s', 'The first attempt to read from a member'),
  retry: duration('retry', '1s', '30s', 'The second attempt to read, if the member accepts connections'),
  write: duration('write', '2s', '45s', 'A request that changes the cluster'),
  sshLogin: duration(
    'sshLogin',
    '5s',
    '45s',
    'An SSH login, and how long a connection can be unresponsive before it is considered dead',
  ),
  sshCommand: duration('sshCommand', '5s', '10m', 'A read-only command on a host'),
})

type TimeoutsSource = z.output<typeof timeoutsSchema>

/** Parses inventory timeouts. If a key has several values, the longest wins. Returns undefined if no timeout is set. */
export function timeoutsFrom(sources: readonly TimeoutsSource[]): Partial<Timeouts> | undefined {
  const found: Record<string, number> = {}
  for (const [key, text = ''] of sources.flatMap((source) => Object.entries(source)))
    found[key] = Math.max(found[key] ?? 0, parseDuration(text) ?? 0)
  return Object.keys(found).length === 0 ? undefined : found
}
