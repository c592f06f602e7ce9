// Human-readable outputs of etcd-maintenance.
import { bytesText, durationText } from '../../../../dsl/util/duration.ts'

/** Describes how much space a defragmentation reclaimed. */
export const freedText = (freedBytes: number, beforeBytes: number, tookMs: number): string =>
  `${bytesText(freedBytes)} of ${bytesText(beforeBytes)} freed in ${durationText(tookMs < 1000 ? tookMs : 1000 * Math.round(tookMs / 1000))}`

/** Describes the size of a member's database. A quota of 0 means unknown. */
export const databaseText = (member: string, sizeBytes: number, quotaBytes: number): string =>
  `${member}: ${bytesText(sizeBytes)}${quotaBytes > 0 ? ` of a quota of ${bytesText(quotaBytes)}` : ''}`
