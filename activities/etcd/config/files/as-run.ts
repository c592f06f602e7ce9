import { isBoolean, isDuration } from '../formats/flag-kinds.ts'
import { nanoseconds } from '../formats/go-duration.ts'
import type { SettingSource, FoundSettings } from '../formats/settings-text.ts'

interface Compared {
  readonly host: string
  /** The configuration file specified in the inventory. */
  readonly path: string
  readonly format: 'yaml' | 'other'
  readonly read: FoundSettings
  readonly running: FoundSettings
}

/**
 * Returns one message for each difference between the running etcd and its configuration file. Ignores settings that
 * are not in the file, and those that etcd reads only when it bootstraps a cluster.
 */
export function runDifferences({ host, path, format, read, running }: Compared): readonly string[] {
  const file = running.get('config-file')?.value
  if (format === 'yaml')
    return file === undefined
      ? [
          `etcd on ${host} is running without --config-file, so it does not read ${path}. Fix "config" in the inventory.`,
        ]
      : []
  if (file !== undefined)
    return [
      `etcd on ${host} reads its entire configuration from ${file} and ignores ${path}. Fix "config" in the inventory.`,
    ]
  return [...read].flatMap(([flag, { value, open }]) => {
    const now = running.get(flag)?.value
    if (open || forming.has(flag) || (now !== undefined && same(flag, now, value))) return []
    const runs = now === undefined ? `without ${flag}` : `with ${flag} ${shown(flag, now)}`
    return [
      `etcd on ${host} is running ${runs}, but ${path} specifies ${shown(flag, value)}. Restart etcd to apply the file, or fix the file.`,
    ]
  })
}

/**
 * Finds settings that would be added to a file but are already set by another source. etcd refuses to start if a flag
 * and an environment variable both set the same option. `same` lists the settings that already have the wanted value,
 * and `other` those with a different value. Settings that are already in the file do not count as conflicts.
 * Source: etcd 3.4 to 3.7, `verifyEnv` in pkg/flags.
 */
export function setElsewhere(
  wanted: Readonly<Record<string, string | null>>,
  way: SettingSource,
  read: FoundSettings,
  elsewhere: FoundSettings,
): { readonly same: readonly string[]; readonly other: readonly string[] } {
  const conflicts = Object.entries(wanted).filter(([flag, value]) => {
    const there = elsewhere.get(flag)
    // Removing a setting from the file never causes a conflict. The exception is force-new-cluster, which must not be
    // set anywhere.
    if (value === null && flag !== 'force-new-cluster') return false
    return way !== 'file' && !read.has(flag) && there !== undefined && there.way !== way && !there.open
  })
  const hasValue = ([flag, value]: readonly [string, string | null]) =>
    value !== null && same(flag, elsewhere.get(flag)?.value ?? '', value)
  return {
    same: conflicts.filter(hasValue).map(([flag]) => flag),
    other: conflicts.filter((conflict) => !hasValue(conflict)).map(([flag]) => flag),
  }
}

/** Settings that etcd reads only if it has no data yet. */
export const forming: ReadonlySet<string> = new Set([
  'initial-cluster',
  'initial-cluster-state',
  'initial-cluster-token',
  'force-new-cluster',
  'initial-advertise-peer-urls',
  'discovery',
  'discovery-proxy',
  'discovery-fallback',
  'discovery-srv',
  'discovery-srv-name',
  'discovery-token',
  'discovery-endpoints',
])

/** Hides values that may contain a secret. */
export function shown(flag: string, value: string): string {
  return /password|user|token|proxy|^discovery/.test(flag) ? '(value hidden)' : value
}

export function same(flag: string, one: string, other: string): boolean {
  if (isBoolean(flag)) return truth(one) === truth(other)
  if (isDuration(flag)) return (nanoseconds(one) ?? one) === (nanoseconds(other) ?? other)
  return one === other
}

/** Source: Go's `strconv.ParseBool`. */
function truth(text: string): string {
  if (/^(1|t|true)$/i.test(text)) return 'true'
  return /^(0|f|false)$/i.test(text) ? 'false' : text
}
