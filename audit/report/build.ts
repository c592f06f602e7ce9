import { availabilityIn, withOutage } from '../../views/availability.ts'
import type { AuditEvent, DecisionChecked } from '../record/event.ts'
import type { Store, Verification } from '../record/store.ts'
import { type Incomplete, missingStepFinder } from '../verify/missing-steps.ts'
import { answerOf, type RunFacts } from './answer.ts'
import { attemptsCollector, type Limits, momentOf, selectSteps } from './attempts.ts'
import { commandLine, recordedCallText, compact } from './lines.ts'
import { clusterCollector, nowText } from './cluster.ts'
import { incidentCollector } from './incident.ts'
import type { Bypassed, Call, GuardReport, Repeated, Report, StepReport, Try, Unfinished } from './model.ts'
import { peopleCollector } from './people.ts'
import { troublesOf } from './troubles.ts'
import { readers } from '../plugins.ts'
import type { QuorumEvidence } from '../record/reader.ts'
import { readProgram, inputsAsTyped } from './program.ts'

/** The limits for human-readable reports. The JSON report is unlimited. */
export const readable: Limits = { steps: 2000, calls: 5000 }

export const everything: Limits = { steps: Infinity, calls: Infinity }

export const summaryOnly: Limits = { steps: 0, calls: 0 }

interface ReportOptions {
  readonly verification?: Verification | undefined
  readonly limits?: Limits
  /** Reads what other runs saw of the cluster's quorum before a recovery. */
  readonly earlier?: (cluster: string, untilMs: number) => Promise<readonly QuorumEvidence[]>
}

/**
 * Returns what a run's events say, or undefined if the store has none. `readVerifiedReport` also checks them. Throws
 * `StoreError`.
 */
export async function readReport(
  store: Pick<Store, 'events' | 'blob'>,
  run: string,
  options: ReportOptions = {},
): Promise<Report | undefined> {
  const builder = reportBuilder(options.limits)
  const finder = missingStepFinder()
  for await (const { event } of store.events(run)) {
    builder.add(event)
    finder.add(event)
  }
  const incomplete = await finder.incomplete((digest) => store.blob(digest))
  const report = builder.report(options.verification, incomplete)
  if (report === undefined) return undefined
  const { cluster, program, inputs } = report.answer
  const untilMs = report.recovery?.stopped.latestMs
  const earlier = untilMs && typeof cluster === 'string' && (await options.earlier?.(cluster, untilMs))
  return {
    ...report,
    ...(earlier && builder.report(options.verification, incomplete, earlier)),
    typedInputs: inputsAsTyped(inputs, await readProgram(store, program)),
  }
}

/** Builds a report from a run's events, which must be added in order. With `known`, the run may have none. */
export function reportBuilder(
  limits: Limits = everything,
  known?: { readonly run: string; readonly workflow: string; readonly atMs: number },
) {
  const attempts = attemptsCollector(limits)
  const people = peopleCollector()
  const cluster = clusterCollector()
  const recovering = readers.flatMap((reader) => reader.collectRecovery?.() ?? [])
  const restoring = readers.flatMap((reader) => reader.collectRestored?.() ?? [])
  const incident = incidentCollector()
  const guards: GuardReport[] = []
  const checked: DecisionChecked[] = []
  const bypassed: Bypassed[] = []
  const rechecks: NonNullable<Report['rechecks']>[number][] = []
  const reloads: NonNullable<Report['reloads']>[number][] = []
  const repeated: Repeated[] = []
  let facts: RunFacts | undefined = known && { ...known, firstMs: known.atMs, lastMs: known.atMs, latest: {} }
  let events = 0

  function add(event: AuditEvent): void {
    events += 1
    const atMs = momentOf(event)
    const step = event.step ?? ''
    facts ??= { run: event.run, workflow: event.workflow, firstMs: atMs, lastMs: atMs, latest: {} }
    facts.lastMs = Math.max(facts.lastMs, atMs)
    Object.assign(facts.latest, { [event.name]: event.data })
    attempts.add(event)
    for (const one of [...recovering, ...restoring]) one.add(event, momentOf(event))
    incident.add(event)
    // oxlint-disable-next-line typescript/switch-exhaustiveness-check -- the collectors above have the rest
    switch (event.name) {
      case 'run.began':
      case 'run.refused':
        facts.began ??= event.data
        return
      case 'run.reloaded':
        reloads.push({ atMs, ...event.data })
        return
      case 'run.rechecked':
        rechecks.push({ atMs, changes: event.data.changes })
        if (event.data.changes.length === 0) facts.launchedMs = atMs
        return
      case 'decision.checked':
        checked.push(event.data)
        return
      case 'action.begun':
        cluster.begun(event.action ?? '', event.data.effect, event.data.with)
        if ((event.attempt ?? 1) > 1) repeated.push({ atMs, step, attempt: event.attempt ?? 1 })
        return
      case 'action.done':
      case 'action.found':
        cluster.done(event.action, event.data.output, { atMs, step })
        return
      case 'action.refused':
        if (event.data.guard !== undefined)
          guards.push({ atMs, step, verdict: 'refused', guard: event.data.guard, said: event.data.message })
        return
      case 'guard.passed':
        guards.push({ atMs, step, verdict: 'passed', said: compact(event.data.asked) })
        return
      case 'guard.overridden': {
        const { refusal, ...rest } = event.data
        guards.push({ atMs, step, verdict: 'overridden', said: refusal, ...rest })
        return
      }
      case 'person.asked':
      case 'person.decided':
      case 'person.refused':
      case 'person.unanswered':
        people.add(event)
        return
      case 'record.bypassed':
        bypassed.push({ atMs, ...event.data })
        return
      default:
    }
  }

  return {
    add,
    /** Returns undefined when no event was added. */
    report(
      verification?: Verification,
      incomplete?: Incomplete,
      earlier: readonly QuorumEvidence[] = [],
    ): Report | undefined {
      if (facts === undefined) return undefined
      const { latest } = facts
      const { 'run.admitted': admission, 'run.ended': ended, 'run.measured': soFar } = latest
      const all = attempts.all()
      const steps = selectSteps(all, limits.steps)
      // In a run admitted by a policy rule, the executor relied only on the decisions that a worker checked.
      const decisions = people.all(admission?.rule === undefined ? undefined : checked)
      const measured = availabilityIn({ availability: ended?.availability ?? soFar?.availability })
      const change = incomplete ? undefined : cluster.change()
      const troubles = troublesOf(all, decisions, ended?.outcome)
      const recovery =
        incomplete || ended?.outcome === 'planned'
          ? undefined
          : recovering.map((one) => one.recovery(nowText(change), measured, earlier)).find(Boolean)
      return {
        v: 1,
        answer: answerOf(facts, all, recovery && measured ? withOutage(measured) : measured, {
          recovery,
          incomplete,
        }),
        down: incomplete ? [] : cluster.down(ended?.outcome === 'done'),
        incomplete,
        recovery,
        restored: restoring.map((one) => one.restored()).find(Boolean),
        incident: incident.times(),
        // The failure that ended the run may be among the missing steps.
        troubles: incomplete ? troubles.map((one) => ({ ...one, last: false })) : troubles,
        steps,
        stepsLeftOut: all.length - steps.length,
        decisions,
        ...(reloads.length > 0 && { reloads }),
        ...(rechecks.length > 0 && { rechecks }),
        guards,
        margin: cluster.margin(),
        cluster: change,
        unfinished: unfinishedIn(all),
        bypassed,
        repeated,
        history: latest['history.copied'],
        counts: { events, ...(incomplete ? { commands: null, etcdCalls: null } : attempts.counts) },
        verification,
      }
    },
  }
}

/** Lists operations that started but have no outcome, except calls whose outcome was recorded by a later attempt. */
function unfinishedIn(steps: readonly StepReport[]): readonly Unfinished[] {
  return steps.flatMap(({ step, action, tries }) =>
    tries.flatMap(({ status, seq, startedMs: atMs, host, calls }, at) => [
      ...(status === 'unfinished' ? [{ seq, atMs, step, host, what: action }] : []),
      ...calls
        .filter((call) => call.status === 'unfinished' && !tries.slice(at + 1).some(endOf(call)))
        .map((call) => ({
          seq: call.seq,
          atMs: call.startedMs,
          step,
          host: call.host,
          what: commandLine(call),
        })),
    ]),
  )
}

/** Checks whether an attempt recorded the outcome of a call. */
const endOf =
  (call: Call) =>
  ({ calls }: Try): boolean =>
    calls.some(
      (other) =>
        other.host === call.host &&
        other.status !== 'unfinished' &&
        recordedCallText(other) === recordedCallText(call),
    )
