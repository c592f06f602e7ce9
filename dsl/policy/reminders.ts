const dayMs = 24 * 3_600_000

/**
 * The number of reminders sent at a question's `remind` interval. After that, reminders are sent at most once a day.
 */
const mostAtPace = 24

/**
 * Returns the delay before the given reminder (1-based). `remindMs` is the question's `remind` interval. Without it,
 * the delay starts at `firstMs` and doubles up to one day.
 */
export function reminderPauseMs(firstMs: number, reminder: number, remindMs?: number): number {
  if (remindMs !== undefined) return reminder <= mostAtPace ? remindMs : Math.max(remindMs, dayMs)
  return Math.min(firstMs * 2 ** (reminder - 1), Math.max(firstMs, dayMs))
}
