import { harmText } from '../../dsl/program/harm.ts'
import { startTimeText } from '../../dsl/program/start-time.ts'
import { identityText } from '../../dsl/policy/person.ts'
import { lockLabel } from '../../dsl/program/lock.ts'
import { decisionText } from '../../dsl/policy/decision-names.ts'
import { orElse } from '../../dsl/util/attempt.ts'
import { argvText } from '../../dsl/util/argv-text.ts'
import { recordOf } from '../../dsl/util/json.ts'
import type { AuditEvent, EventData, Output } from '../record/event.ts'
import { counted, lasted } from './times.ts'
import { outcomeLabel } from './words.ts'
import { afterColon, oneLine } from '../../dsl/util/text.ts'
import { asksForApproval } from './attempts.ts'
import { skipReasonOf } from '../../dsl/program/skipped-work.ts'

/**
 * Describes an event in one line, without its time and run: `restart etcd-2: systemctl restart etcd: exit code 1 (412 ms)`.
 * The line may contain text from hosts and users, so the caller must escape it.
 */
export function describe(event: AuditEvent, before: EarlierEvents = {}): string {
  const where = [event.step, event.host].filter((part) => part !== undefined).join(' ')
  const again = event.attempt !== undefined && event.attempt > 1 ? ` [attempt ${event.attempt}]` : ''
  return `${where === '' ? '' : `${where}: `}${oneLine(sentence(event, before), 400)}${again}`
}

/** The facts from the run's earlier events. */
interface EarlierEvents {
  /** The changes that a scheduled run found at its time. */
  changes?: readonly string[]
  isScheduled?: boolean
  launchedMs?: number
}

/** Returns a function that describes a run's events, which must be given in order. It accepts forged ones too. */
export function eventDescriber(): (event: AuditEvent) => string {
  const before: EarlierEvents = {}
  const next = (event: AuditEvent): string => {
    if (event.name === 'run.began') before.isScheduled = event.data.scheduled !== undefined
    if (event.name === 'run.rechecked') before.changes = event.data.changes
    if (event.name === 'run.rechecked' && event.data.changes.length === 0)
      before.launchedMs = Date.parse(event.at)
    return describe(event, before)
  }
  return (event) => orElse(() => next(event), 'this event is invalid')
}

function sentence(event: AuditEvent, { changes = [], isScheduled, launchedMs }: EarlierEvents): string {
  const action = event.summary === undefined ? (event.action ?? 'the action') : `“${event.summary}”`
  const entry = texts(recordOf(event.data)['entry'])
  switch (event.name) {
    case 'run.began': {
      const { runbook, lock, cluster = lock && lockLabel(lock), reason, scheduled } = event.data
      const [verb, when] = scheduled ? ['scheduled', ` for ${startTimeText(scheduled)}`] : ['started', '']
      return `${identityText(event.data)} ${verb} ${runbook}${cluster === undefined ? '' : ` on ${cluster}`}${when}${after(reason)}`
    }
    case 'run.refused': {
      const { runbook, reason } = event.data
      return `${identityText(event.data)} could not start ${runbook}${reason === undefined ? '' : ` (reason given: ${reason})`}`
    }
    case 'run.reloaded':
      if (event.data.isFound)
        return `the scheduled run found an edited program, ${event.data.hash.slice(0, 12)}`
      return `${identityText(event.data)} reloaded the runbook, and the run goes on with program ${event.data.hash.slice(0, 12)}`
    case 'run.rechecked':
      return event.data.changes.length === 0
        ? 'nothing has changed, so the scheduled run starts'
        : `the earlier approvals no longer count: ${event.data.changes.join(' ')}`
    case 'run.requested':
      return 'the start request is not signed, so the run is waiting for confirmation'
    case 'run.admitted': {
      const { adoptedBy, rule } = event.data
      const how = adoptedBy === undefined ? 'a worker admitted' : `${identityText({ by: adoptedBy })} adopted`
      return `${how} the run requested by ${identityText(event.data)}${rule === undefined ? '' : `, under the rule "${rule}"`}`
    }
    case 'decision.checked': {
      const { decision, harm, emergency } = event.data
      return `the policy permits "${decision}" by ${identityText(event.data)}${harm ? `, for ${harmText(harm)}` : ''}${emergency ? ', with EMERGENCY ACCESS' : ''}`
    }
    case 'run.ended': {
      const { outcome, message, startedMs, endedMs } = event.data
      const fromMs = isScheduled ? launchedMs : startedMs
      return `the run finished: ${outcomeLabel(outcome).word} (${fromMs === undefined ? 'never started' : lasted(endedMs - fromMs)})${after(message)}`
    }
    case 'run.cancelAsked':
      return `${identityText({ by: '', ...entry })} cancelled the run`
    case 'run.planned':
      return `the run is executing plan ${event.data.plan.slice(0, 12)}`
    case 'recovery.decided':
      return 'the source and the loss of the recovery were determined'
    case 'run.measured':
      return `the cluster's availability was measured`
    case 'action.begun': {
      const { undo, effect, gate, script } = event.data
      return `${action}: ${undo ? 'rollback ' : ''}started (${effect}${script ? `, script ${script.slice(0, 12)}` : ''})${gate === undefined ? '' : `, polling until ${gate}`}`
    }
    case 'action.found':
      return `${action}: already in place (${lasted(event.data.ms)})`
    case 'action.done': {
      const reason = skipReasonOf(event.data.output)
      return `${action}: ${reason ? 'skipped' : 'done'} (${effort(event.data)})${after(reason)}`
    }
    case 'action.failed':
      return `${action}: failed (${effort(event.data)})${after(event.data.message)}`
    case 'action.unknown':
      return `${action}: outcome unknown (${effort(event.data)})${after(event.data.message)}`
    case 'action.refused':
      if (asksForApproval(event)) return `${action}: needs approval first`
      return `${action}: refused${event.data.guard === undefined ? '' : ` by ${event.data.guard}`}${after(event.data.message)}`
    case 'action.cancelled':
      return `${action}: cancelled (${effort(event.data)})${after(event.data.message)}`
    case 'guard.passed':
      return 'guard check passed'
    case 'guard.overridden': {
      const { guard, by, comment, reason, refusal } = event.data
      return `${by} overrode the guard "${guard}"${after(comment === '' ? reason : comment)}; the guard reported: ${refusal}`
    }
    case 'command.begun':
      return `running ${commandLine(event.data)}`
    case 'command.done':
    case 'command.failed':
    case 'command.unknown':
      return command(event.name, event.data)
    case 'output.printed':
      return `printed ${counted(event.data.lines.length, 'line')} to ${event.data.stream}${after(event.data.lines.at(-1))}`
    case 'etcd.begun':
      return `calling etcd: ${event.data.call}`
    case 'etcd.done':
      return `etcd ${event.data.call}: done (${lasted(event.data.ms)})`
    case 'etcd.failed':
      return `etcd ${event.data.call}: failed (${lasted(event.data.ms)})${after(event.data.message)}`
    case 'etcd.unknown':
      return `etcd ${event.data.call}: outcome unknown (${lasted(event.data.ms)})${after(event.data.message)}`
    case 'person.asked': {
      const lines = (entry['message'] ?? '').split('\n').filter((line) => !changes.includes(line))
      return `asked: ${entry['summary'] ?? ''}${after(lines.join('\n'))}`
    }
    case 'person.decided':
      return decision('decided', entry, entry['comment'])
    case 'person.refused':
      return `refused: ${decision('tried to decide', entry, entry['why'])}`
    case 'person.unanswered':
      return `no decision before the timeout${after(entry['message'])}`
    case 'history.copied': {
      const { status, executions } = event.data
      const events = executions.reduce((sum, one) => sum + one.events, 0)
      return `Temporal's history was copied: ${status}, ${counted(events, 'event')} in ${counted(executions.length, 'execution')}`
    }
    case 'record.incomplete':
      return `the audit log lacks ${counted(event.data.missing, 'step')} that Temporal's history has`
    case 'record.interrupted':
      return `${action}: waited for the audit log${after(event.data.failure)}`
    case 'record.bypassed':
      return `continued without the audit log (${event.data.reason}), because ${event.data.failure}; ${counted(event.data.held, 'event')} buffered in memory`
  }
}

type CommandName = 'command.done' | 'command.failed' | 'command.unknown'

function command(name: CommandName, data: EventData[CommandName]): string {
  const { code, signal, ms, error, stdout, stderr } = data
  const outcome =
    name === 'command.unknown'
      ? 'outcome unknown'
      : signal !== undefined
        ? `terminated by ${signal}`
        : code === undefined
          ? 'not run'
          : `exit code ${code}`
  const cause = name === 'command.done' ? undefined : (error ?? lastLine(stderr) ?? lastLine(stdout))
  return `${commandLine(data)}: ${outcome} (${lasted(ms)})${after(cause)}`
}

function commandLine({ kind, argv }: EventData['command.begun']): string {
  return `${kind === 'job' ? 'job ' : ''}${argvText(argv)}`
}

/** Returns the last line of the output, which usually describes the error. */
function lastLine({ head, tail }: Output): string | undefined {
  return (tail === '' ? head : tail).trimEnd().split('\n').at(-1)?.trim() || undefined
}

function decision(verb: string, entry: ReturnType<typeof texts>, remark: string | undefined): string {
  const { by = '', signer, decision = '', value } = entry
  const signed = signer === undefined ? '' : `, signed by ${signer}`
  return `${identityText({ by, signer })} ${verb} ${decisionText(decision, value)}${signed}${after(remark)}`
}

/** Returns the entry's text fields. The entry may have been written by any version of Quorate. */
function texts(entry: unknown): Readonly<Record<string, string | undefined>> {
  return Object.fromEntries(
    Object.entries(recordOf(entry)).filter((pair): pair is [string, string] => typeof pair[1] === 'string'),
  )
}

/** Adds an optional explanation after a colon. */
const after = (text: string | undefined): string => afterColon(text ?? '')

/** Formats the duration and, for a gate, the number of polls. */
function effort({ ms, polls }: { readonly ms: number; readonly polls?: number }): string {
  return `${lasted(ms)}${polls === undefined ? '' : `, ${counted(polls, 'poll')}`}`
}
