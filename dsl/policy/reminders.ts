const dayMs = 24 * 3_600_000

/** A question with `remind` keeps its pace for so many reminders, and reminds once a day after them. */
const mostAtPace = 24

/**
 * The pause before a reminder, counted from 1. `remindMs` is the `remind` of the question. Without it the pause begins
 * with `firstMs`, and doubles up to a day.
 */
export function reminderPauseMs(firstMs: number, reminder: number, remindMs?: number): number {
  if (remindMs !== undefined) return reminder <= mostAtPace ? remindMs : Math.max(remindMs, dayMs)
  return Math.min(firstMs * 2 ** (reminder - 1), Math.max(firstMs, dayMs))
}
