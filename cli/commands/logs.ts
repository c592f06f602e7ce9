import { setTimeout as sleep } from 'node:timers/promises'
import type { Archive } from '../../audit/record/archive.ts'
import type { RunRow } from '../../audit/record/store.ts'
import type { RunVariables } from '../../audit/report/run-variables.ts'
import { Unreachable } from '../../client/errors.ts'
import { suggest } from '../../dsl/util/near.ts'
import { type Command, exitCodes, type Invocation, NotInAuditLog, UsageError } from '../command.ts'
import { withConnection } from '../connection.ts'
import { withInterrupt } from '../interrupt.ts'
import { findRecorded, recordFlag, withRecord } from '../record.ts'
import { checkedOf, installedTrust, reportChecked } from '../trust.ts'

export const logs: Command = {
  name: 'logs',
  usage: 'RUN [--follow] [--step STEP] [--values]',
  summary: 'show what the steps of a run print',
  details: `RUN is an ID or part of one. Each line has its time in UTC, its step and its host, then | for stdout or ! for
stderr. STEP is an ID, such as stop, or a path as the lines show it, such as roll[h1]/stop.

The lines come from the audit log, with secrets redacted. Of a long output, it has the start, samples and the end.
Only the variables need Temporal and a worker. --json prints one object per line, always with inputs and results.`,
  flags: {
    follow: { short: 'f', help: 'keep printing until the run ends' },
    step: { value: 'STEP', help: 'show only this step, with its inputs and result' },
    values: { help: "also show each step's inputs and result, and the run's variables" },
    ...recordFlag,
  },
  positionals: { min: 1, max: 1 },
  run: (invocation) =>
    withRecord(invocation, async (store) => {
      const row = await findStarted(store, invocation)
      const { withAuditor } = await import('../../audit/verify/auditor.ts')
      const trust = installedTrust(invocation)
      const verification = await withAuditor(store, trust, (auditor) => auditor.verify(row.run))
      const code = reportChecked(invocation, trust, checkedOf(row.workflow, verification))
      if (!(await printLog(store, row, invocation))) return exitCodes.interrupted
      if (invocation.flags.on('values')) await printVariables(row, invocation)
      return code
    }),
}

const pollMs = 300

/** With `--follow`, gives a run that was just started ten seconds to appear in the audit log. */
async function findStarted(store: Archive, { positionals: [text = ''], flags }: Invocation): Promise<RunRow> {
  for (const untilMs = Date.now() + 10_000; ; await sleep(pollMs)) {
    try {
      return await findRecorded(store, text)
    } catch (error) {
      if (!(error instanceof NotInAuditLog && flags.on('follow') && Date.now() < untilMs)) throw error
    }
  }
}

/** Returns false if the user interrupted it. */
async function printLog(store: Archive, { run }: RunRow, { flags, terminal }: Invocation): Promise<boolean> {
  const { isOfStep, RunLog } = await import('../../audit/report/run-log.ts')
  const { logLines } = await import('../view/log-lines.ts')
  const [wanted, log, others] = [flags.text('step'), new RunLog(run, true), new Set<string>()]
  const options = { colour: terminal.colour, values: flags.on('values') || wanted !== undefined }
  let isFound = false
  const printNew = async (): Promise<void> => {
    for await (const entry of log.read(store)) {
      if (wanted === undefined || isOfStep(entry.step, wanted)) {
        isFound = true
        terminal.out(flags.on('json') ? JSON.stringify(entry) : logLines(entry, options).join('\n'))
      } else if (entry.step !== undefined) others.add(entry.step)
    }
  }
  await printNew()
  const isComplete =
    !flags.on('follow') ||
    (await withInterrupt(async (signal) => {
      while (!log.hasEnded && !signal.aborted) await sleep(pollMs).then(printNew)
      return log.hasEnded
    }))
  if (isComplete && wanted !== undefined && !isFound)
    throw new UsageError(
      `The audit log has no step "${wanted}" for this run. ${suggest(wanted, [...others]) ?? ''}`.trim(),
    )
  return isComplete
}

async function printVariables(row: RunRow, invocation: Invocation): Promise<void> {
  const { readRunVariables } = await import('../../audit/report/run-variables.ts')
  const { variableLines } = await import('../view/log-lines.ts')
  const read = await withConnection(invocation, (connection) => readRunVariables(connection, row)).catch(
    (error: unknown): RunVariables => {
      if (error instanceof Unreachable) return { unknown: error.message }
      throw error
    },
  )
  invocation.print({ kind: 'variables', ...read }, ['', ...variableLines(read)].join('\n'))
}
