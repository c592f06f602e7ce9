import { isJsonMap } from '../../dsl/util/json.ts'
import { withFindingCodes } from '../../views/diagnosis.ts'
import { harmText } from '../../dsl/program/harm.ts'
import { identityText } from '../../dsl/policy/person.ts'
import type { Json } from '../../dsl/program/program.ts'
import {
  aside,
  type Blocks,
  code,
  heading,
  items,
  joined,
  label,
  limited,
  list,
  message,
  note,
  own,
  paragraph,
  phrase,
  type Section,
  terms,
  type Text,
  time,
} from './content.ts'
import { hasNewId } from './cluster.ts'
import { marginSection, timelineSection } from './html-pictures.ts'
import { compact, entriesOf, memberText } from './lines.ts'
import type { Report } from './model.ts'
import { stepSection } from './step-section.ts'
import { originOf, summarySection } from './summary-section.ts'
import { counted } from './times.ts'
import { cautionsOf, statuses, verdicts, verificationLabel } from './words.ts'

/**
 * Returns all sections, starting with what an auditor needs first. With `brief`, each successful step takes one line.
 */
export const reportSections = (report: Report, { brief = false } = {}): readonly Section[] =>
  [
    summarySection(report),
    failureSection(report),
    cautionSection(report),
    timelineSection(report),
    marginSection(report),
    decisionSection(report),
    guardSection(report),
    clusterSection(report),
    requestSection(report),
    stepSection(report, brief),
    recordSection(report),
  ].filter((section) => section !== undefined)

export const titleOf = ({ answer: { title, runbook, workflow, cluster } }: Report): string =>
  `${title ?? runbook ?? workflow}${cluster === undefined ? '' : ` · ${cluster}`}`

function requestSection({ answer }: Report): Section {
  const { by, runbook, cluster, lock, hash, inputs, outputs, plan } = answer
  return {
    id: 'inputs',
    title: 'Inputs and outputs',
    blocks: [
      terms(
        ['Started by', by && identityText({ ...answer, by })],
        ['Cluster', cluster],
        ['Lock', lock?.name ?? lock?.hosts?.join(', ')],
        ['Locked clusters', lock?.clusters?.join(', ') || undefined],
        ['Runbook', runbook],
        ['Definition', hash && code(`sha256:${hash}`)],
        ['Plan', code(plan)],
        ['Inputs', pairs(inputs)],
        ['Outputs', pairs(isJsonMap(outputs) ? withFindingCodes(outputs) : outputs)],
      ),
    ],
  }
}

/** Formats the entries of a map as `name: value`. */
export function pairs(value: Json | undefined): Text {
  if (value === undefined || value === null) return undefined
  if (typeof value !== 'object' || Array.isArray(value)) return code(compact(value))
  return items(
    entriesOf(value).map(([name, one]) => phrase`${name}: ${code(compact(one)) || own('(empty)')}`),
  )
}

function failureSection({ troubles }: Report): Section | undefined {
  if (troubles.length === 0) return undefined
  return {
    id: 'failed',
    title: troubles.some(({ last }) => last) ? 'Failed step' : 'Failures during the run',
    blocks: limited(troubles, 20, (first) =>
      first.map(({ step, summary, action, host, status, atMs, message: text, decided, later, last }) => ({
        kind: 'box',
        tone: statuses[status].tone,
        blocks: [
          heading(summary ?? step),
          paragraph([
            label(statuses[status]),
            aside(
              summary && code(step),
              action,
              host && phrase`on ${host}`,
              time(atMs),
              last && own('the run ended with this failure'),
            ),
          ]),
          message(text),
          decided !== undefined && note(phrase`Decision: ${decided}`),
          later !== undefined && note(phrase`Next attempt: ${label(statuses[later])}`),
        ],
      })),
    ),
  }
}

function cautionSection(report: Report): Section | undefined {
  const cautions = cautionsOf(report)
  if (cautions.length === 0) return undefined
  const blocks = limited(cautions, 20, (first) => [list(first)])
  return { id: 'cautions', title: 'Caveats', blocks: [{ kind: 'box', tone: 'warn', blocks }] }
}

function decisionSection({ decisions }: Report): Section {
  return {
    id: 'decisions',
    title: 'Decisions',
    blocks:
      decisions.length === 0
        ? [paragraph(own('No decisions were requested or made.'))]
        : limited(decisions, 200, (first) => first.flatMap(decisionBlocks)),
  }
}

function decisionBlocks(decision: Report['decisions'][number]): Blocks {
  const { step, summary, what, message: text, roles, people, allows, askedMs, answers, unanswered } = decision
  return [
    heading(summary ?? step ?? answers[0]?.decision ?? own('question')),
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
    // A runbook marks bold text with `**`.
    text !== undefined && message(text.replace(/\*\*([^*\n]+)\*\*/g, '$1')),
    decision.harm && note(phrase`An approval covers ${harmText(decision.harm)}.`),
    allows !== undefined && note(phrase`${allows}`),
    list([
      ...answers.map((one) => [
        phrase`${identityText(one)}: ${one.decision}`,
        one.value !== undefined && phrase` with the value “${one.value}”`,
        one.comment && phrase` “${one.comment}”`,
        !one.accepted && phrase`, ${label(statuses.refused)}`,
        one.why && phrase`: ${one.why}`,
        originOf(one),
      ]),
      ...(unanswered === undefined ? [] : [phrase`Timed out without an answer: ${unanswered}`]),
      ...(answers.length === 0 && unanswered === undefined ? [own('No answer was recorded.')] : []),
    ]),
  ]
}

function guardSection({ guards }: Report): Section | undefined {
  if (guards.length === 0) return undefined
  return {
    id: 'guards',
    title: 'Guard checks',
    blocks: limited(guards, 200, (first) => [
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
    ]),
  }
}

function clusterSection({ cluster }: Report): Section | undefined {
  if (cluster === undefined) return undefined
  const { before, after, differences, changesBefore, changesAfter } = cluster
  const names = [...new Set([...before.members, ...after.members].map(({ name }) => name))]
  return {
    id: 'cluster',
    title: 'Cluster before and after',
    blocks: [
      changesBefore > 0 &&
        paragraph(
          own(
            'The state before the run is unknown, because the run changed members before it first inspected the cluster.',
          ),
        ),
      changesAfter > 0 &&
        paragraph(
          own(
            'The state after the run is unknown, because the run changed members after it last inspected the cluster.',
          ),
        ),
      hasNewId(cluster) &&
        paragraph(
          phrase`This is a new cluster with ID ${code(after.clusterId)} (previously ${code(before.clusterId)}).`,
        ),
      list(differences.map(({ kind, member, what }) => phrase`${own(kind)} ${member}: ${what.join(', ')}`)) ||
        paragraph(
          own(
            before === after
              ? 'The run inspected the cluster only once.'
              : 'No member changes were found between the first and last inspection.',
          ),
        ),
      note(
        phrase`First observed by step ${code(before.step)} at ${time(before.atMs)}, and last by step ${code(after.step)} at ${time(after.atMs)}.`,
      ),
      {
        kind: 'table',
        caption: 'Members',
        columns: [['Member', 'key'], ['First observed'], ['Last observed']],
        rows: names.map((name) => {
          const [old, now] = [before, after].map(({ members }) =>
            memberText(members.find((member) => member.name === name)),
          )
          return [name, old, old === now ? own('unchanged') : now]
        }),
      },
    ],
  }
}

function recordSection({ verification, answer, history, counts }: Report): Section {
  const { program, policy, run } = answer
  const { wrong = [], notes = [], signers = [], anchored } = verification ?? {}
  return {
    id: 'record',
    title: 'Audit log verification',
    blocks: [
      paragraph(label(verificationLabel(verification))),
      list([...wrong, ...notes].map(({ message: text }) => text)),
      paragraph(
        phrase`Each event contains the hash of the previous event. The last hash of a run is signed, and copies of the signature are stored outside the audit log. To repeat the check, run ${code('quorate audit verify')}. That command can also verify a bundle (${code('quorate audit report --format bundle')}) without access to the audit log or Temporal.`,
      ),
      terms(
        ['Run key', code(run)],
        ['Events', own(counted(counts.events, 'event'))],
        [
          'Signed by',
          items(
            signers.map(
              ({ fingerprint, trusted }) =>
                phrase`${code(fingerprint)} (${own(trusted ? 'trusted' : 'not checked')})`,
            ),
          ),
        ],
        ['Anchors', anchored !== undefined && own(`${counted(anchored, 'checkpoint')} compared`)],
        ['Program', code(program)],
        ['Policy', pairs(policy)],
        ['Status in Temporal', history?.status],
        [
          'Copied histories',
          history &&
            items(
              history.executions.map(
                ({ runId, events, blob }) =>
                  phrase`${code(runId)}: ${own(counted(events, 'event'))}, ${code(blob)}`,
              ),
            ),
        ],
      ),
    ],
  }
}
