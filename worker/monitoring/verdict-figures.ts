import type { BackupVerdict } from '../../views/backup-verdict.ts'

/** A verdict travels between workers in a heartbeat, which holds only numbers. No host name contains a colon. */
type Figures = Readonly<Record<string, number>>

const answers = ['no', 'doubt', 'yes'] as const

/** Times are converted to this machine's clock. A destination that cannot be read keeps its former time. */
export function verdictFigures(verdict: BackupVerdict, former: Figures, nowMs = Date.now()): Figures {
  const localMs = (time: string) => nowMs + Date.parse(time) - Date.parse(verdict.at)
  const figures = [
    ['verdict:at', nowMs],
    ['verdict:answer', answers.indexOf(verdict.answer)],
    ['verdict:loss', verdict.lossMs ?? NaN],
    ...verdict.destinations.flatMap(({ name, state, takenAt }) => [
      [`current:${name}`, Number(state === 'current')] as const,
      [
        `taken:${name}`,
        state === 'unreadable' ? (former[`taken:${name}`] ?? NaN) : localMs(takenAt),
      ] as const,
    ]),
  ] as const
  return Object.fromEntries(figures.filter(([, value]) => Number.isFinite(value)))
}

const outdatedMs = 15 * 60_000

/** Returns undefined unless a worker has judged the backups recently. */
export function verdictInFigures(figures: Figures, nowMs: number) {
  const answer = answers[figures['verdict:answer'] ?? -1]
  if (answer === undefined || nowMs - (figures['verdict:at'] ?? 0) > outdatedMs) return undefined
  const destinations = Object.entries(figures).flatMap(([key, isCurrent]) => {
    const [, place] = /^current:(.*)/.exec(key) ?? []
    return place === undefined ? [] : { place, isCurrent, takenMs: figures[`taken:${place}`] }
  })
  return { answer, lossMs: figures['verdict:loss'], destinations }
}
