import { bytesText, percent } from '../../../dsl/util/duration.ts'
import type { Alarm } from '../client/answers.ts'

export interface Raised {
  readonly alarms: readonly Alarm[]
  /** The present members and their databases. */
  readonly members: readonly {
    readonly id: string
    readonly name: string
    readonly sizeBytes: number
    /** 0 if unknown. */
    readonly quotaBytes: number
  }[]
  /** True if all members are proven to hold the same keys. */
  readonly agree: boolean
  /** The largest part of its quota that a database may use. */
  readonly atMost: number
}

export interface Judgement {
  readonly disarm: readonly Alarm[]
  /** The reasons against the other alarms, one sentence each. */
  readonly refused: readonly string[]
}

/**
 * Judges which alarms can be disarmed. Pure. NOSPACE can be disarmed if no database is near its quota; otherwise the next
 * write would raise it again. CORRUPT can be disarmed if its member is gone and all others are proven to agree.
 */
export function judgeDisarm({ alarms, members, agree, atMost }: Raised): Judgement {
  const full = members.filter(
    ({ sizeBytes, quotaBytes }) => quotaBytes > 0 && sizeBytes > atMost * quotaBytes,
  )
  const judged = alarms.map((alarm) => ({ alarm, why: whyNot(alarm) }))
  return {
    disarm: judged.filter(({ why }) => why === undefined).map(({ alarm }) => alarm),
    refused: [...new Set(judged.flatMap(({ why }) => (why === undefined ? [] : [why])))],
  }

  function whyNot({ kind, memberId }: Alarm): string | undefined {
    if (kind === 'NOSPACE') return whyStillFull()
    if (kind !== 'CORRUPT') return `An alarm that Quorate does not know is raised: disarm it by hand.`
    const named = members.find(({ id }) => id === memberId)
    if (named)
      return `CORRUPT is raised on ${named.name}: its data cannot be trusted. Replace that member (etcd-replace-member); the alarm is disarmed afterwards.`
    if (agree) return undefined
    return `CORRUPT is raised, and the members are not proven to hold the same keys: find the one that differs (etcd-inspect) and replace it (etcd-replace-member).`
  }

  function whyStillFull(): string | undefined {
    if (full.length === 0) return undefined
    const spelled = full
      .map(
        ({ name, sizeBytes, quotaBytes }) =>
          `${name} uses ${percent(sizeBytes, quotaBytes)} of its quota of ${bytesText(quotaBytes)}`,
      )
      .join(', ')
    return `NOSPACE was not disarmed, because the next write would raise it again: ${spelled}. Compact to a newer revision and defragment (etcd-maintenance with keep: 0), delete keys, or raise quota-backend-bytes (etcd-reconfigure).`
  }
}
