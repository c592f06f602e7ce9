// Texts for the outputs of etcd-maintenance. All functions are pure.
import { bytesText, durationText } from '../../../dsl/util/duration.ts'

/** Says what a defragmentation has freed. */
export const freedText = (freedBytes: number, beforeBytes: number, tookMs: number): string =>
  `${bytesText(freedBytes)} of ${bytesText(beforeBytes)} given back in ${durationText(tookMs < 1000 ? tookMs : 1000 * Math.round(tookMs / 1000))}`

/** Says how large the database of a member is. A quota of 0 is unknown. */
export const databaseText = (member: string, sizeBytes: number, quotaBytes: number): string =>
  `${member}: ${bytesText(sizeBytes)}${quotaBytes > 0 ? ` of a quota of ${bytesText(quotaBytes)}` : ''}`
