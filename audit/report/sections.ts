import { isJsonMap } from '../../dsl/util/json.ts'
import { withFindingCodes } from '../../views/diagnosis.ts'
import { harmText } from '../../dsl/program/harm.ts'
import { identityText } from '../../dsl/policy/person.ts'
import type { Json } from '../../dsl/program/program.ts'
import {
  aside,
  type Block,
  type Blocks,
  box,
  preformatted,
  codePart,
  heading,
  items,
  joined,
  label,
  limited,
  listBlock,
  messageBlock,
  note,
  ownText,
  paragraph,
  phrase,
  type Section,
  terms,
  type Text,
  time,
} from './content.ts'
import { hasNewId } from './cluster.ts'
import { marginBlocks, timelineBlocks } from './html-pictures.ts'
import { compact, jsonEntries, memberText } from './lines.ts'
import type { Report, Trouble } from './model.ts'
import { mayLackDecisions } from './people.ts'
import { stepBlocks } from './step-section.ts'
import { decisionOrigin, summaryBlocks } from './summary-section.ts'
import { counted } from './times.ts'
import { cautionsOf, statuses, verdicts, verificationLabel } from './words.ts'
import { isTampered } from '../verify/integrity.ts'
import { tamperedBlocks } from './verdict.ts'
import { orElse } from '../../dsl/util/attempt.ts'
import { withUnknowns } from '../../views/run/outputs.ts'

/**
 * Renders all sections, starting with what an auditor needs first. With `brief`, each successful step takes one line.
 * The claims of a run that was tampered with follow the verdict, if they can be rendered at all.
 */
export function renderSections<Output>(
  report: Report,
  render: (sections: readonly Section[]) => Output,
  { brief = false } = {},
): Output {
  if (!isTampered(report.integrity)) return render(reportSections(report, brief))
  const verdict = { id: 'verdict', title: 'Do not rely on this report', blocks: tamperedBlocks(report) }
  const claims = () =>
    reportSections(report, brief)
      .filter(({ id, drawn }) => report.counts.events > 0 && !drawn && id !== 'record')
      .map(({ id, title, blocks }) => ({ id, title: `Unverified: ${title.toLowerCase()}`, blocks }))
  return orElse(() => render([verdict, ...claims()])) ?? render([verdict])
}

function reportSections(report: Report, brief: boolean): readonly Section[] {
  const failed = report.troubles.some(({ last }) => last) ? 'Failed step' : 'Failures during the run'
  const all: readonly Section[] = [
    { id: 'request', title: 'Summary', blocks: summaryBlocks(report) },
    { id: 'failed', title: failed, blocks: limited(report.troubles, 20, (first) => first.map(failureBlock)) },
    { id: 'cautions', title: 'Caveats', blocks: cautionBlocks(report) },
    { id: 'missing', title: 'Steps missing from the audit log', blocks: missingBlocks(report) },
    { id: 'timeline', title: 'Timeline', blocks: timelineBlocks(report), drawn: true },
    { id: 'margin', title: 'Failure tolerance over time', blocks: marginBlocks(report) },
    { id: 'decisions', title: 'Decisions', blocks: decisionBlocks(report) },
    { id: 'reloads', title: 'Corrections to the runbook', blocks: reloadBlocks(report) },
    { id: 'guards', title: 'Guard checks', blocks: guardBlocks(report) },
    { id: 'cluster', title: 'Cluster before and after', blocks: clusterBlocks(report) },
    { id: 'inputs', title: 'Inputs and outputs', blocks: requestBlocks(report) },
    { id: 'steps', title: 'Steps, commands and etcd calls', blocks: stepBlocks(report, brief) },
    { id: 'record', title: 'Audit log verification', blocks: recordBlocks(report) },
  ]
  return all.filter(({ blocks }) => blocks.some(Boolean))
}

export function reportTitle({ integrity, answer: { title, runbook, workflow, cluster } }: Report): string {
  if (isTampered(integrity)) return `${integrity === 'missing' ? 'Missing' : 'Modified'} run ${workflow}`
  return `${title ?? runbook ?? workflow}${cluster === undefined ? '' : ` · ${cluster}`}`
}

function requestBlocks({ answer, typedInputs }: Report): Blocks {
  const { by, runbook, cluster, lock, hash, inputs, outputs, plan } = answer
  return [
    terms(
      ['Started by', by && identityText({ ...answer, by })],
      ['Cluster', cluster],
      ['Lock', lock?.name ?? lock?.hosts?.join(', ')],
      ['Locked clusters', lock?.clusters?.join(', ') || undefined],
      ['Runbook', runbook],
      ['Definition', hash && codePart(`sha256:${hash}`)],
      ['Plan', codePart(plan)],
      ['Inputs', pairs(typedInputs ?? inputs)],
      ['Outputs', pairs(isJsonMap(outputs) ? withFindingCodes(withUnknowns(outputs)) : outputs)],
    ),
  ]
}

/** Formats the entries of a map as `name: value`. */
export function pairs(value: Json | undefined): Text {
  if (value === undefined || value === null) return undefined
  if (typeof value !== 'object' || Array.isArray(value)) return codePart(compact(value))
  return items(
    jsonEntries(value).map(([name, one]) => phrase`${name}: ${codePart(compact(one)) || ownText('(empty)')}`),
  )
}

function failureBlock(trouble: Trouble): Block {
  const { step, summary, action, host, status, atMs, decided, later, last } = trouble
  const ending = last && ownText('the run ended with this failure')
  return box(
    statuses[status].tone,
    heading(summary ?? step),
    paragraph([
      label(statuses[status]),
      aside(summary && codePart(step), action, host && phrase`on ${host}`, time(atMs), ending),
    ]),
    messageBlock(trouble.message),
    decided !== undefined && note(phrase`Decision: ${decided}`),
    later !== undefined && note(phrase`Next attempt: ${label(statuses[later])}`),
  )
}

function cautionBlocks(report: Report): Blocks {
  const cautions = cautionsOf(report)
  return [cautions.length > 0 && box('warn', ...limited(cautions, 20, (first) => [listBlock(first)]))]
}

function decisionBlocks(report: Report): Blocks {
  const listed = limited(report.decisions, 200, (first) => first.flatMap(questionBlocks))
  if (mayLackDecisions(report))
    return [note(ownText('Decisions may be missing until the run finishes.')), ...listed]
  return report.decisions.length === 0 ? [paragraph(ownText('No decisions were requested or made.'))] : listed
}

/** A question that showed the whole difference already has it under "Decisions". */
const reloadBlocks = ({ reloads = [], decisions }: Report): Blocks =>
  reloads.flatMap(({ by, signer, atMs, hash, difference, isFound }) => [
    paragraph(
      isFound
        ? phrase`At ${time(atMs)}, the scheduled run found the edited program ${codePart(`sha256:${hash}`)}, which needs a new approval.`
        : phrase`${identityText({ by, signer })} reloaded the runbook at ${time(atMs)}. The run went on with ${codePart(`sha256:${hash}`)}.`,
    ),
    difference.length > 0 && decisions.some(({ message }) => message?.endsWith(difference.join('\n')))
      ? note(ownText('The difference is under “Decisions”.'))
      : preformatted(difference.join('\n'), 100_000),
  ])

const missingBlocks = ({ incomplete }: Report): Blocks =>
  limited(incomplete?.steps ?? [], 200, (first) => [
    listBlock(
      first.map(({ step, action, summary, status }) => [
        summary ?? codePart(step),
        aside(summary && codePart(step), action, phrase`${ownText(status)} according to Temporal`),
      ]),
    ),
  ])

function questionBlocks(decision: Report['decisions'][number]): Blocks {
  const { step, summary, what, message: text, roles, people, allows, askedMs, answers, unanswered } = decision
  return [
    heading(summary ?? step ?? answers[0]?.decision ?? ownText('question')),
    askedMs !== undefined &&
      note(
        joined([
          phrase`Asked at ${time(askedMs)}`,
          what,
          roles && phrase`role ${roles.join(' or ')}`,
          people !== undefined && phrase`approvers required: ${people}`,
          step && phrase`step ${step}`,
        ]),
      ),
    text !== undefined && messageBlock(text),
    decision.harm && note(phrase`An approval covers ${harmText(decision.harm)}.`),
    allows !== undefined && note(phrase`${allows}`),
    listBlock([
      ...answers.map((one) => [
        phrase`${identityText(one)}: ${one.decision}`,
        one.value !== undefined && phrase` with the value “${one.value}”`,
        one.comment && phrase` “${one.comment}”`,
        !one.accepted && phrase`, ${label(statuses.refused)}`,
        one.why && phrase`: ${one.why}`,
        decisionOrigin(one),
      ]),
      ...(unanswered === undefined ? [] : [phrase`Closed without an answer: ${unanswered}`]),
      ...(answers.length === 0 && unanswered === undefined ? [ownText('No answer was recorded.')] : []),
    ]),
  ]
}

function guardBlocks({ guards }: Report): Blocks {
  if (guards.length === 0) return []
  return limited(guards, 200, (first) => [
    {
      kind: 'table',
      caption: 'Checks before each action that takes a member out of service',
      columns: [['Time', 'short'], ['Step', 'key'], ['Verdict'], ['Details']],
      rows: first.map(({ atMs, step, verdict, guard, said, by, comment, reason }) => [
        time(atMs),
        step,
        [label(verdicts[verdict]), guard !== undefined && phrase` (${guard})`],
        [
          said,
          by !== undefined && phrase`; overridden by ${by}: ${comment}`,
          reason !== undefined && reason !== '' && phrase` (${reason})`,
        ],
      ]),
    },
  ])
}

function clusterBlocks({ cluster }: Report): Blocks {
  if (cluster === undefined) return []
  const { before, after, differences, changesBefore, changesAfter } = cluster
  const unchanged =
    before === after
      ? 'The run inspected the cluster only once.'
      : 'No member changes were found between the first and last inspection.'
  const names = [...new Set([...before.members, ...after.members].map(({ name }) => name))]
  return [
    changesBefore > 0 && paragraph(unknownBefore),
    changesAfter > 0 && paragraph(unknownAfter),
    hasNewId(cluster) &&
      paragraph(
        phrase`This is a new cluster with ID ${codePart(after.clusterId)} (previously ${codePart(before.clusterId)}).`,
      ),
    listBlock(
      differences.map(({ kind, member, what }) => phrase`${ownText(kind)} ${member}: ${what.join(', ')}`),
    ) || paragraph(ownText(unchanged)),
    note(
      phrase`First observed by step ${codePart(before.step)} at ${time(before.atMs)}, and last by step ${codePart(after.step)} at ${time(after.atMs)}.`,
    ),
    {
      kind: 'table',
      caption: 'Members',
      columns: [['Member', 'key'], ['First observed'], ['Last observed']],
      rows: names.map((name) => {
        const [old, now] = [before, after].map(({ members }) =>
          memberText(members.find((member) => member.name === name)),
        )
        return [name, old, old === now ? ownText('unchanged') : now]
      }),
    },
  ]
}

const unknownBefore = phrase`The state before the run is unknown, because the run changed members before it first inspected the cluster.`
const unknownAfter = phrase`The state after the run is unknown, because members changed after the run last inspected the cluster.`

function recordBlocks({ verification, answer, history, counts }: Report): Blocks {
  const { program, policy, run } = answer
  const { wrong = [], notes = [], signers = [], anchored } = verification ?? {}
  const keys = signers.map(
    ({ fingerprint, trusted }) =>
      phrase`${codePart(fingerprint)} (${ownText(trusted ? 'trusted' : 'not trusted')})`,
  )
  const copies = history?.executions.map(
    ({ runId, events, blob }) =>
      phrase`${codePart(runId)}: ${ownText(counted(events, 'event'))}, ${codePart(blob)}`,
  )
  return [
    paragraph(label(verificationLabel(verification))),
    listBlock([...wrong, ...notes].map(({ message: text }) => text)),
    paragraph(
      phrase`Each event contains the hash of the previous event. The last hash of a run is signed, and copies of the signature are stored outside the audit log. To repeat the check, run ${codePart('quorate audit verify')}. That command can also verify a bundle (${codePart('quorate audit report --format bundle')}) without access to the audit log or Temporal.`,
    ),
    terms(
      ['Run key', codePart(run)],
      ['Events', ownText(counted(counts.events, 'event'))],
      ['Signed by', items(keys)],
      ['Anchors', anchored !== undefined && ownText(`${counted(anchored, 'checkpoint')} compared`)],
      ['Program', codePart(program)],
      ['Policy', pairs(policy)],
      ['Status in Temporal', history?.status],
      ['Copied histories', copies && items(copies)],
    ),
  ]
}
