import { identityText } from '../../../dsl/policy/person.ts'
import { outcomeLabel, outcomes, sealText } from '../../../audit/report/words.ts'
import type { ListedRun, ListVerdict } from '../../../audit/report/listed.ts'
import type { DoubtfulSource } from '../../../audit/report/model.ts'
import { runDurationMs } from '../../../audit/record/duration.ts'
import { isTampered } from '../../../audit/verify/integrity.ts'
import { filled, shortened } from '../../../dsl/util/text.ts'
import { plainLine } from '../../view/terminal.ts'
import type { RunQuery } from '../../../audit/record/store.ts'
import { elapsed, momentText } from '../../../dsl/util/duration.ts'
import { type Command, type Flags, unknownName, type Invocation, UsageError } from '../../command.ts'
import { limitOf, parseTimeFlag } from '../../flag-values.ts'
import { recordFlag, withRecord } from '../../record.ts'
import { type AuditTrust, installedTrust, reportChecked } from '../../trust.ts'
import { availableWidth, table } from '../../view/table.ts'
import type { Archive } from '../../../audit/record/archive.ts'

const filterFlags = {
  cluster: { value: 'CLUSTER', help: 'runs on this cluster' },
  runbook: { value: 'RUNBOOK', help: 'runs of this runbook, or of several: a,b' },
  by: { value: 'PERSON', help: 'runs that this user started or made a decision on' },
  outcome: {
    value: 'OUTCOME',
    help: 'open, done, failed, aborted, rolledBack, cancelled, terminated, timedOut or planned',
  },
  since: { value: 'WHEN', help: 'runs started at or after this time: a date (2026-11-22) or an age (30d)' },
  until: { value: 'WHEN', help: 'runs started before this time' },
}

export const list: Command = {
  name: 'audit list',
  usage:
    '[TEXT] [--recoveries [--csv]] [--cluster C] [--runbook R] [--by PERSON] [--outcome O] [--since WHEN] [--until WHEN]',
  summary: 'list recorded runs, newest first',
  details:
    'TEXT is matched against the ID, runbook, cluster, reason and result. The audit log also includes runs that have expired from Temporal.',
  flags: {
    ...filterFlags,
    recoveries: { help: 'list the runs that restored data or quorum, with outage and lost writes' },
    csv: { help: 'with --recoveries: print CSV for a spreadsheet' },
    limit: { value: 'N', help: 'the maximum number of runs (default 20, or 1000 with --recoveries)' },
    ...recordFlag,
  },
  positionals: { min: 0, max: 1 },
  run: (invocation) =>
    withRecord(invocation, async (store) => {
      const { flags, terminal, positionals } = invocation
      const [[text], runbooks] = [positionals, flags.text('runbook')?.split(',')]
      const among = runbooks && (await store.runKinds()).filter(({ runbook }) => runbooks.includes(runbook))
      const query = { ...queryOf(flags), among, text: text || undefined }
      if (flags.on('recoveries'))
        return printRecoveries(store, { ...query, limit: limitOf(flags, 1000) }, invocation)
      if (flags.on('csv')) throw new UsageError('--csv requires --recoveries.')
      const { listVerifiedRuns } = await import('../../../audit/report/listed.ts')
      const { withAuditor } = await import('../../../audit/verify/auditor.ts')
      const trust = installedTrust(invocation)
      const { next: _next, ...listed } = await withAuditor(store, trust, (auditor) =>
        listVerifiedRuns(auditor, { ...query, limit: limitOf(flags, 20) }),
      )
      const { runs, total } = listed
      const code = await reportVerdict(invocation, trust, listed, runs)
      if (flags.on('json')) terminal.out(JSON.stringify(listed, null, 2))
      else if (total === 0) terminal.out('No matching runs in the audit log.')
      else {
        terminal.out(await listText(runs, availableWidth(terminal)))
        if (total > runs.length)
          terminal.err(`${total - runs.length} more not shown. Raise --limit or add filters.`)
      }
      return code
    }),
}

/** Prints what is wrong with the audit log, before the list, and returns the exit code. */
async function reportVerdict(
  invocation: Invocation,
  trust: AuditTrust,
  verdict: ListVerdict,
  rows: readonly { readonly doubts?: readonly DoubtfulSource[] | undefined }[],
) {
  const { tamperedLines, uncheckedText, verifyAdvice } = await import('../../../audit/report/verdict.ts')
  const sources = rows.flatMap(({ doubts = [] }) => doubts).filter(({ integrity }) => isTampered(integrity))
  const tampered = [
    ...new Map([...verdict.tampered, ...sources].map((one) => [one.run || one.workflow, one])).values(),
  ]
  const wrong = tamperedLines({ tampered })
  const code = reportChecked(invocation, trust, { wrong, hasUnknownKey: verdict.hasUnknownKey })
  for (const line of filled([wrong.length > 0 ? verifyAdvice : '', uncheckedText(verdict) || '']))
    invocation.terminal.err(line)
  return code
}

/** Adds lines below the rows of a table. */
const withLinesBelow = (text: string, below: readonly (readonly string[])[]): string =>
  text
    .split('\n')
    .flatMap((line, at) => [line].concat(filled(below[at - 1] ?? []).map((one) => `  ${plainLine(one)}`)))
    .join('\n')

const reasonLine = (reason = ''): string => reason && `Reason: ${shortened(reason, 200)}`

async function printRecoveries(store: Archive, query: RunQuery, invocation: Invocation) {
  const { flags, terminal } = invocation
  const { listRecoveries } = await import('../../../audit/report/recoveries.ts')
  const { recoveriesCsv } = await import('../../../audit/report/recoveries-csv.ts')
  const { approverCell, flagsOf, kindNames, lossCell, outageCell, outcomeCell } =
    await import('../../../audit/report/recovery-row.ts')
  const trust = installedTrust(invocation)
  const listed = await listRecoveries(store, query, trust)
  const code = await reportVerdict(invocation, trust, listed, listed.recoveries)
  const below = listed.recoveries.map(({ summary, reason }) => [shortened(summary, 300), reasonLine(reason)])
  const heads = ['START', 'CLUSTER', 'KIND', 'FLAGS', 'OUTAGE', 'LOST', 'STATE', 'BY', 'APPROVER', 'RUN']
  const rows = listed.recoveries.map((row) => [
    row.began,
    row.cluster,
    kindNames[row.kind],
    flagsOf(row)
      .map(({ word }) => word)
      .join(', '),
    outageCell(row),
    lossCell(row),
    outcomeCell(row).word,
    row.requester,
    approverCell(row),
    row.workflow,
  ])
  if (flags.on('json')) terminal.out(JSON.stringify(listed, null, 2))
  else if (flags.on('csv')) terminal.write(recoveriesCsv(listed.recoveries))
  // A shortened cell could hide a flag.
  else
    terminal.out(
      rows.length > 0
        ? withLinesBelow(table(heads, rows, Infinity), below)
        : 'No matching recoveries in the audit log.',
    )
  if (!listed.isComplete) terminal.err('More results are available. Raise --limit or add filters.')
  return code
}

function queryOf(flags: Flags): RunQuery {
  const outcome = flags.text('outcome')
  if (outcome !== undefined && !Object.hasOwn(outcomes, outcome))
    throw unknownName('outcome', outcome, Object.keys(outcomes))
  return {
    cluster: flags.text('cluster'),
    person: flags.text('by'),
    outcome,
    sinceMs: parseTimeFlag('since', flags.text('since')),
    untilMs: parseTimeFlag('until', flags.text('until')),
  }
}

/** Formats the table of runs. A run's reason and a recovery's figures are printed below its row. */
async function listText(runs: readonly ListedRun[], columns: number): Promise<string> {
  const { recoveryInShort } = await import('../../../views/recovery.ts')
  const heads = ['RUN', 'CLUSTER', 'STATE', 'START', 'TOOK', 'BY', 'SEALED']
  const { doubtText } = await import('../../../audit/report/verdict.ts')
  const below = runs.map(({ began, recovery, doubts = [] }) => [
    ...doubts.slice(0, 1).map(doubtText),
    recovery ? recoveryInShort(recovery) : '',
    reasonLine(began?.reason),
  ])
  return withLinesBelow(table(heads, runs.map(rowOf), columns), below)
}

function rowOf(run: ListedRun): readonly string[] {
  const { workflow, began, ended, beganMs, hold, integrity, requester = began } = run
  const ms = runDurationMs(run)
  return [
    workflow,
    began?.cluster ?? '',
    // A narrow terminal cuts off the last column.
    isTampered(integrity) ? integrity.toUpperCase() : ended ? outcomeLabel(ended.outcome).word : 'open',
    Number.isNaN(beganMs) ? '' : momentText(beganMs),
    ms === undefined ? '' : elapsed(ms),
    requester ? identityText(requester) : '',
    `${sealText(run)}${hold === undefined ? '' : ', held'}`,
  ]
}
