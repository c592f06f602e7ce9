import { elapsed } from '../../dsl/util/duration.ts'
import { styled } from '../view/terminal.ts'
import { allEqual, hashText } from './cluster-state.ts'
import { phaseAppearances } from '../../views/run/run.ts'
import { counted } from '../../audit/report/times.ts'
import type { playDemo } from './play.ts'

/** The demo's measurements. A missing measurement means that the demo failed. */
export type DemoFigures = Awaited<ReturnType<typeof playDemo>>

/** Returns the demo's checks with their measurements. The demo succeeds if all of them pass. */
export function findings(figures: DemoFigures) {
  const { run, member, from, to, keysWritten, newEndpoint } = figures
  const { before, after, writer, verification, downtime, oldRuns } = figures
  const lost = verification?.lost.length
  return [
    {
      name: 'the run',
      held: run?.ending?.phase === 'done',
      text:
        run === undefined ? 'was not found' : `${run.id} ${phaseAppearances[run.phase ?? 'starting'].word}`,
    },
    {
      name: 'same member',
      held:
        before.member.memberId === after?.member.memberId &&
        before.member.clusterId === after.member.clusterId,
      text: `${before.member.memberId} on ${from} before, ${after?.member.memberId ?? 'no response'} on ${to} after`,
    },
    {
      name: 'same data',
      held: after !== undefined && before.keys >= keysWritten && allEqual(before.hashes, after.hashesThen),
      text: `${count(before.keys)} keys before, hash ${hashText(before.hashes)} on every member; hash at the same revision after the move: ${after === undefined ? 'not measured' : hashText(after.hashesThen)}`,
    },
    {
      name: 'all agree',
      held: after !== undefined && allEqual(after.hashes) && after.keys >= before.keys + writer.acknowledged,
      text:
        after === undefined
          ? 'not measured'
          : `${count(after.keys)} keys after, hash ${hashText(after.hashes)} on every member`,
    },
    {
      name: 'nothing lost',
      held: lost === 0 && writer.acknowledged > 0,
      text: `${count(writer.acknowledged)} writes acknowledged during the move, ${lost === undefined ? 'not verified' : `${lost} lost`}`,
    },
    {
      name: 'moved',
      held: downtime.answering === newEndpoint && oldRuns === false,
      text: `${member} responds on ${to}; etcd on ${from} ${oldRuns === undefined ? 'was not checked' : oldRuns ? 'IS STILL RUNNING' : 'is stopped and fenced'}`,
    },
  ]
}

/** Formats the human-readable report. `kept` means that Temporal keeps running, so the link to the run works. */
export function reportText(figures: DemoFigures, colour: boolean, kept = false): string {
  const { writer, downtime, uiUrl, record, tookMs, member, from, to, etcd } = figures
  const all = findings(figures)
  const held = all.every((finding) => finding.held)
  const title = held
    ? `${member} moved from ${from} to ${to}, etcd ${etcd}`
    : `The move of ${member} from ${from} to ${to} FAILED`
  const rows: readonly (readonly [string, string])[] = [
    [
      'longest gap',
      `${ms(writer.longestGapMs)} between two acknowledged writes (${counted(writer.failed, 'request failed and was', 'requests failed and were')} sent to another member)`,
    ],
    ['downtime', `${ms(downtime.downMs)} without a response from ${member}; the other members kept serving`],
    ['in the browser', kept ? uiUrl : `${uiUrl} (Temporal has stopped; use --keep to keep it running)`],
    ['audit log', record],
    ['total time', elapsed(tookMs)],
  ]
  return [
    '',
    styled(title, held ? 'green' : 'red', colour),
    '',
    ...all.map(
      ({ held, name, text }) =>
        `  ${held ? styled('✔', 'green', colour) : styled('✖', 'red', colour)} ${name.padEnd(14)}  ${text}`,
    ),
    ...rows.map(([name, text]) => `    ${name.padEnd(14)}  ${text}`),
  ].join('\n')
}

export function reportJson(figures: DemoFigures): object {
  const { run, before, after, ...rest } = figures
  const all = findings(figures)
  return {
    held: all.every(({ held }) => held),
    findings: all,
    run: run?.id,
    before: { keys: before.keys, member: before.member, hash: hashText(before.hashes) },
    after:
      after === undefined ? null : { keys: after.keys, member: after.member, hash: hashText(after.hashes) },
    ...rest,
  }
}

const count = (number: number): string => number.toLocaleString('en')

const ms = (milliseconds: number): string =>
  milliseconds < 1000 ? `${Math.round(milliseconds)} ms` : elapsed(milliseconds)
