import { statusIn } from '../../views/diagnosis.ts'
import type { Recovery } from '../../views/recovery.ts'
import type { QuorumEvidence } from '../record/reader.ts'
import { type LostSurvey, hostsWithMembers } from './survey.ts'

export function quorumStateIn(
  action: string | undefined,
  output: unknown,
): QuorumEvidence['state'] | undefined {
  if (action === 'service.stopTogether') return 'stopped'
  if (action === 'service.stopServing') return 'forced'
  const { quorumLives, verdict } = statusIn(output)
  const isCheck = action === 'recover.survey' || action === 'etcd.quorum.check'
  if (isCheck ? verdict === 'yes' : quorumLives === 'no') return 'lost'
  return (isCheck ? verdict === 'no' : quorumLives === 'yes') ? 'held' : undefined
}

/** After a longer time without an active run, someone may have repaired the cluster manually. */
const longestGapMs = 60 * 60_000

/** Narrows the start of an outage with the observations of other runs, such as an incident or a planned stop. */
export function withEarlierEvidence(
  own: Recovery,
  survey: LostSurvey,
  earlier: readonly QuorumEvidence[],
): Recovery {
  if (own.planned) return own
  const newestFirst = earlier.toSorted((a, b) => b.atMs - a.atMs)
  const held = newestFirst.find(({ state }) => state === 'held')
  const { earliestMs = 0, latestMs } = own.stopped
  const stopped: Recovery['stopped'] =
    held && held.fromMs > earliestMs ? { earliestMs: held.fromMs, latestMs, by: 'run' } : own.stopped
  const isAsStopped = hostsWithMembers(survey).every(
    ({ data, service }) => data === 'there' && service === 'stopped',
  )
  const isStop = ({ state }: QuorumEvidence) => isAsStopped && (state === 'stopped' || state === 'forced')
  let first: QuorumEvidence | undefined
  for (const one of newestFirst) {
    if (one.state === 'held' || one.atMs < earliestMs) break
    // An observation that overlaps the last good one may belong to an earlier outage.
    const isLinked =
      one.fromMs >= (held?.atMs ?? 0) && one.endedMs + longestGapMs >= (first?.atMs ?? latestMs)
    const isDuringStop = first !== undefined && isStop(first) && one.atMs > first.fromMs
    if (one.atMs < latestMs && !isDuringStop && (isLinked || isStop(one))) first = one
  }
  if (first === undefined) return { ...own, stopped }
  return {
    ...own,
    ...(isStop(first) && { planned: true }),
    ...(isStop(first) && first.state === 'forced' && own.source && { wrongData: true }),
    stopped: {
      ...(isStop(first) ? { earliestMs: first.fromMs } : stopped),
      latestMs: first.atMs,
      run: first.workflow,
    },
    // The probe covers only the recovery itself.
    meanwhile: own.meanwhile === 'noWrite' ? 'notWatched' : own.meanwhile,
  }
}
