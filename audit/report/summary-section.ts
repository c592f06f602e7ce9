import { identityText } from '../../dsl/policy/person.ts'
import { lockLabel } from '../../dsl/program/lock.ts'
import { availabilityLines } from '../../views/availability.ts'
import {
  lossWording,
  recoveryFacts,
  type Wording,
  wordingText,
  recoveryHeadline,
} from '../../views/recovery.ts'
import { incompleteText } from '../verify/missing-steps.ts'
import { recordOf } from '../../dsl/util/json.ts'
import { tookMs } from './answer.ts'
import { doubtBlocks } from './verdict.ts'
import { nowText } from './cluster.ts'
import {
  aside,
  type Block,
  type Blocks,
  box,
  codePart,
  items,
  label,
  messageBlock,
  ownText,
  paragraph,
  phrase,
  terms,
  type Text,
  time,
} from './content.ts'
import { incidentFacts } from './incident.ts'
import type { AnswerOfPerson, Report } from './model.ts'
import { lasted } from './times.ts'
import { gapText, outcomeLabel, unknownIfIncomplete, verificationLabel } from './words.ts'
import { acceptedAnswers, approversOf, mayLackDecisions } from './people.ts'

/** Builds the first screen of a report, which doubles as a one-page summary for a ticket. The verdict comes first. */
export function summaryBlocks(report: Report): Blocks {
  const { answer, verification } = report
  const { workflow, outcome, availability, message, summary } = answer
  const { warning, todo } = recordOf(answer.outputs)
  const headline = report.recovery && [ownText(recoveryHeadline(report.recovery)), approvedBy(report)]
  return [
    paragraph(
      phrase`Audit log: ${label(verificationLabel(verification))} · Outcome: ${label(outcomeLabel(outcome))}`,
    ),
    ...doubtBlocks(report),
    report.incomplete && box('warn', paragraph([ownText(incompleteText(report.incomplete)), consequence])),
    downBox(report),
    ...acceptedAnswers(report.decisions).map(emergencyBox),
    typeof warning === 'string' && warning !== '' && box('warn', paragraph(warning)),
    message !== '' && box(outcomeLabel(outcome).tone, messageBlock(message)),
    summary !== '' && paragraph(summary, 'lead'),
    headline && paragraph(headline, 'lead'),
    terms(
      ['Left to do', Array.isArray(todo) && items(todo.map(String))],
      ['Request', requestText(answer)],
      ['Decisions', decided(report)],
      ['Scheduled for', scheduleText(report)],
      ['Admission', admissionText(answer)],
      ...factsOf(report),
      ['Availability', availability && items(availabilityLines(availability))],
      [
        'Runbook',
        report.reloads &&
          ownText(
            `${report.reloads.every(({ isFound }) => isFound) ? 'edited after it was scheduled' : 'corrected during the run'}, see “Corrections to the runbook”`,
          ),
      ],
      ['Run ID', codePart(workflow)],
    ),
  ]
}

function requestText(answer: Report['answer']): Text {
  const { by = '', reason, runbook, title, workflow, cluster, lock, startedMs, outcome, scheduled } = answer
  const ms = tookMs(answer)
  const duration = ownText(lasted(ms ?? 0))
  return [
    phrase`${answer.assurance === 'unknown' ? ownText('An unknown user') : identityText({ ...answer, by })} ${ownText(scheduled ? 'scheduled' : 'started')} “${title ?? runbook ?? workflow}”`,
    cluster && phrase` on ${cluster}`,
    lock && phrase` on ${lockLabel(lock)}`,
    phrase` at ${time(startedMs)}. `,
    reason === undefined ? ownText('No reason was given. ') : phrase`Reason: “${reason}”. `,
    ms === undefined
      ? ownText(outcome === 'open' ? 'It has not started.' : 'It never started.')
      : outcome === 'open'
        ? phrase`The last event was recorded ${duration} after it started.`
        : phrase`The run finished after ${duration}.`,
  ]
}

function downBox({ down, answer: { outcome } }: Report): Block | false {
  const when = ownText(outcome === 'open' ? 'at the last event' : 'when the run ended')
  const sentences = down
    .slice(0, 7)
    .map(
      ({ host, member, isObserved }) =>
        phrase`${member ?? ownText('The member')} on ${host} ${ownText(isObserved ? 'was unhealthy' : 'may have been down')} ${when}. `,
    )
  const more = down.length > 7 && phrase`The same goes for ${down.length - 7} more.`
  return down.length > 0 && box('bad', paragraph([sentences, more], 'lead'))
}

const consequence = ownText(
  ' What the run changed or lost is unknown. Its request, decisions and outcome may come from Temporal’s history alone.',
)

function approvedBy({ decisions }: Report): Text {
  const approvers = approversOf(decisions)
  return approvers.length > 0 && phrase` Approved by ${approvers.slice(0, 5).join(', ')}.`
}

function emergencyBox(one: AnswerOfPerson): Block | undefined {
  const text = phrase`Emergency access: ${identityText(one)} approved alone at ${time(one.atMs)}. Reason: ${one.comment}`
  return one.emergency ? box('bad', paragraph(text)) : undefined
}

function scheduleText({ answer: { scheduled }, rechecks = [] }: Report): Text {
  const checks = rechecks.map(({ atMs, changes }) =>
    changes.length === 0
      ? phrase`checked again and started at ${time(atMs)}`
      : phrase`not started at ${time(atMs)}, because of a change: ${changes.join(' ')}`,
  )
  return scheduled && items([phrase`${time(scheduled.atMs)}, given as “${scheduled.text}”`, ...checks])
}

function admissionText({ admission }: Report['answer']): Text {
  const { rule, adoptedBy, claimedBy } = admission ?? {}
  if (adoptedBy !== undefined) return phrase`adopted by ${identityText({ by: adoptedBy })}`
  const request =
    claimedBy !== undefined && phrase`, after an unsigned request from ${identityText({ by: claimedBy })}`
  return rule !== undefined && [phrase`under the rule “${rule}”`, request]
}

function factsOf(report: Report): readonly (readonly [string, Text])[] {
  const { answer, cluster, recovery, incident, incomplete } = report
  if (incident) return incidentFacts(incident, answer)
  if ([answer.cluster, answer.availability, cluster, recovery].every((one) => one === undefined))
    return [['Losses', items(answer.lost)]]
  if (recovery === undefined)
    return [
      ['Losses', items(answer.lost) || ownText('none recorded')],
      ['Longest write gap', gapText(answer)],
      ['Cluster now', incomplete ? ownText(unknownIfIncomplete) : nowText(cluster)],
    ]
  return [
    ...recoveryFacts(recovery).map(([name, wording]) => [name, wordingIn(wording)] as const),
    ['Other losses', items(answer.lost.filter((text) => text !== wordingText(lossWording(recovery))))],
  ]
}

const wordingIn = (wording: Wording): Text =>
  wording.map((part) => (typeof part === 'string' ? ownText(part) : part.quoted))

const mostDecisions = 5

function decided(report: Report): Text {
  const answers = report.decisions.flatMap(({ summary, answers: all }) =>
    all.map((one) => ({ summary, ...one })),
  )
  const accepted = answers.filter((one) => one.accepted)
  const [more, refused] = [accepted.length - mostDecisions, answers.length - accepted.length]
  return (
    items([
      ...accepted
        .slice(0, mostDecisions)
        .map(({ summary, ...one }) => [
          phrase`${identityText(one)}: ${one.decision}`,
          summary && phrase` “${summary}”`,
          one.value !== undefined && phrase` with the value “${one.value}”`,
          one.comment && phrase`, with the comment “${one.comment}”`,
          decisionOrigin(one),
        ]),
      ...(more > 0 ? [phrase`${more} more under “Decisions”`] : []),
      ...(refused > 0 ? [phrase`${refused} refused, see “Decisions”`] : []),
    ]) || ownText(mayLackDecisions(report) ? unknownIfIncomplete : 'none')
  )
}

/** Describes when and through which channel a decision arrived, and whether it was signed. */
export const decisionOrigin = ({ atMs, door, identity, signer }: AnswerOfPerson): Text =>
  aside(
    time(atMs),
    phrase`via ${door}`,
    identity,
    signer ? phrase`signed by ${signer}` : ownText('not signed'),
  )
