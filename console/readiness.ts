import { type Content, html } from '../audit/report/markup.ts'
import { messageHtml } from '../audit/report/prose.ts'
import { lasted, moment } from '../audit/report/times.ts'
import { runPath } from '../audit/site/frame.ts'
import { verdictWords } from '../views/backup-verdict.ts'
import { ageHtml, roughly } from './markup.ts'
import { type StoredState, greenMs } from './observation.ts'

/** Shows the latest verdict on whether a cluster could be restored if all members lost their data. */

const [currentMs, dayMs] = [75_000, 86_400_000]

/** Returns the verdict, unless it is old, or a later run has failed while it read the backups. */
export const currentVerdict = ({ verdict, suspect }: StoredState, nowMs: number) =>
  verdict &&
  nowMs - verdict.atMs <= dayMs &&
  (verdict.answer !== 'yes' || verdict.atMs >= (suspect?.atMs ?? 0))
    ? verdict
    : undefined

const tile = (question: string, answer: Content, tone: string, note: Content) =>
  html`<div class="tile ${tone}">
    <span class="muted">${question}</span><strong>${answer}</strong><span class="note">${note}</span>
  </div>`

/** `offers` are links to the forms for a backup and for a drill. */
export function readinessHtml(
  state: StoredState,
  offers: Readonly<Record<'backup' | 'drill', Content>>,
): Content {
  const { drill } = state
  const nowMs = Date.now()
  const verdict = currentVerdict(state, nowMs)
  const { answer, restorable, lossMs: thenMs = null, atMs = 0, problems = [] } = verdict ?? {}
  const why =
    problems.find(({ isDecisive }) => isDecisive)?.message ??
    'A verified backup would survive the loss of any one host.'
  // A continuous backup has advanced since it was listed, but a snapshot has only aged.
  const isFollowing = nowMs - atMs < currentMs && restorable?.until !== restorable?.takenAt
  const lossMs = thenMs === null ? undefined : thenMs + (isFollowing ? 0 : nowMs - atMs)
  return html`<div class="tiles">
    ${
      answer
        ? tile(
            'Could we recover now?',
            verdictWords[answer],
            answer === 'yes' ? (nowMs - atMs > greenMs ? '' : 'good') : 'bad',
            [messageHtml(why), ' Checked ', ageHtml(atMs), '.'],
          )
        : tile('Could we recover now?', 'Unknown', 'warn', 'The backups must be checked again.')
    }
    ${tile(
      'How much would we lose?',
      lossMs === undefined
        ? answer === 'no'
          ? 'Everything'
          : 'Unknown'
        : html`Up to <time>${roughly(lossMs)}</time>`,
      answer === 'no' ? 'bad' : (lossMs ?? Infinity) > dayMs ? 'warn' : '',
      [
        restorable?.until
          ? html`The writes since <time>${moment(Date.parse(restorable.until))} UTC</time>, if every member
              lost its data. `
          : 'If every member lost its data. ',
        state.check?.isQuorumLost
          ? lossMs !== undefined && 'This includes the outage, in which nothing is written.'
          : offers.backup,
      ],
    )}
    ${tile(
      'How long did the last drill take?',
      drill ? (drill.outcome === 'done' ? lasted(drill.tookMs ?? NaN) : 'It failed') : 'No drill yet',
      drill ? (drill.outcome === 'done' ? '' : 'bad') : 'warn',
      [drill && html`<a href="${runPath(drill.run)}">Finished ${ageHtml(drill.atMs)}</a>. `, offers.drill],
    )}
  </div>`
}
