import { bytesText } from '../../dsl/util/duration.ts'
import { furtherProblems } from '../../views/backup-verdict.ts'
import { timelineLines } from '../../views/timelines.ts'
import { exitCodes, type Invocation } from '../command.ts'
import { availableWidth, table } from '../view/table.ts'
import { alignedLine, plainLine } from '../view/terminal.ts'
import type { readBackups } from './read-backups.ts'

/** Prints the backups and the verdicts, and returns the exit code. */
export function printBackups(
  clusters: Awaited<ReturnType<typeof readBackups>>,
  { flags, terminal }: Invocation,
) {
  const rows = clusters.flatMap(({ cluster, backups: all }) =>
    all.map(({ takenAt, revision, sizeBytes, state, ownership, host, path }) => [
      cluster,
      takenAt.replace(/\.\d+Z$/, 'Z'),
      String(revision),
      bytesText(sizeBytes),
      ownership === 'own'
        ? state
        : `${state}, ${ownership === 'abandoned' ? ownership : `${ownership} lineage`}`,
      host,
      path,
    ]),
  )
  const head = ['CLUSTER', 'TAKEN', 'REVISION', 'SIZE', 'STATE', 'DEST', 'PATH']
  const problems = clusters.flatMap(({ backups: all, unknown, latest }) => [
    ...all.flatMap(({ why }) => (why === '' ? [] : `Broken backup: ${why}.`)),
    ...unknown,
    ...(latest?.problems ?? []),
  ])
  const isFaulty = clusters.some(({ verdict }) => verdict.problems.some(({ code }) => faults.has(code)))
  if (flags.on('json')) terminal.out(JSON.stringify({ clusters }, null, 2))
  else {
    terminal.out(
      rows.length > 0
        ? table(head, rows, availableWidth(terminal))
        : problems.length > 0
          ? 'No backups could be listed.'
          : 'No backups found.',
    )
    for (const { cluster, latest, timelines, stopped } of clusters) {
      for (const { host, path, revision, takenAt } of stopped)
        terminal.out(
          plainLine(
            `${cluster} was stopped at revision ${revision} (${takenAt}). To restore that state, name ${path} on ${host}.`,
          ),
        )
      if (latest || timelines.length > 1)
        for (const line of ['', ...timelineLines(cluster, timelines)]) terminal.out(alignedLine(line))
      if (!latest) continue
      const timeline = timelines.length > 1 ? `, timeline ${latest.timeline}` : ''
      terminal.out(plainLine(`${cluster}${timeline}: ${continuousText(latest.wholeUntil, latest.revision)}`))
    }
    for (const problem of new Set(problems)) terminal.err(plainLine(problem))
    for (const { cluster, verdict } of clusters) {
      const others = furtherProblems(verdict).filter(({ code }) => code !== 'backup-damaged')
      for (const line of [
        '',
        `Could ${cluster} be recovered from its backups? ${verdict.summary}`,
        ...others.map(({ message }) => `  ${message}`),
      ])
        terminal.out(plainLine(line))
    }
  }
  return problems.length === 0 && !isFaulty ? exitCodes.done : exitCodes.failed
}

const faults = new Set(['backup-missing', 'backup-gap', 'backup-drill-failed'])

const continuousText = (wholeUntil: string, revision: number): string =>
  wholeUntil === ''
    ? 'the continuous backup contains nothing newer than the latest snapshot. If that snapshot is more than a minute old, the cluster is down or the backup is not working: run etcd-inspect.'
    : `the continuous backup is complete up to ${wholeUntil} (revision ${revision}).`
