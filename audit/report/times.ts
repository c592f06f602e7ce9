import { elapsed, grouped } from '../../dsl/util/duration.ts'

/** Formats times, durations and numbers for reports. All times are UTC. */

const iso = (ms: number): string => {
  const date = new Date(ms)
  return Number.isNaN(date.getTime()) ? new Date(0).toISOString() : date.toISOString()
}

/** `2026-03-02 04:05:06` */
export const moment = (ms: number): string => iso(ms).slice(0, 19).replace('T', ' ')

/** `04:05:06.789` */
export const clock = (ms: number): string => iso(ms).slice(11, 23)

/** `12 ms`, `3.4 s`, `5 min 12 s`, `2 h 05 min`, `3 d 4 h`. */
export function lasted(ms: number): string {
  if (!Number.isFinite(ms)) return '?'
  if (ms < 0) return `−${lasted(-ms)}`
  if (ms < 1000) return `${Math.round(ms)} ms`
  const hours = Math.floor(Math.round(ms / 1000) / 3600)
  return hours < 24 ? elapsed(ms) : `${Math.floor(hours / 24)} d ${hours % 24} h`
}

/** `1 event`, `1,234 events` */
export const counted = (count: number, one: string, many = `${one}s`): string =>
  `${grouped(count)} ${count === 1 ? one : many}`
