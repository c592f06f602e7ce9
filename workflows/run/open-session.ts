import { CancellationScope, defineQuery, setHandler, workflowInfo } from '@temporalio/workflow'
import { isFinalPhase } from '../../views/run/run.ts'
import type { QueryName, RunEvidence, StateAnswer } from '../contract/run-api.ts'
import type { CarriedJournal } from '../decisions/journal.ts'
import { openUpdates } from '../decisions/updates.ts'
import { mapResults } from '../interpreter/memory.ts'
import { memoOf } from './run-memo.ts'
import { RunSession } from './run-session.ts'

/** Creates the session of a run, a fleet or an incident, and connects it to queries, updates and cancellation. */
export function openSession(startedMs = Date.now(), journal?: CarriedJournal): RunSession {
  const session = new RunSession(workflowInfo(), startedMs, journal)
  answer('status', 'The state of the run: its steps, what it is waiting for, and who started it.', () =>
    session.status(),
  )
  answer('program', 'The compiled program of this run.', () => session.loaded?.program ?? null)
  answer('state', 'The most recent step results.', () => newestResults(session))
  answer('evidence', 'All questions and decisions so far, including refused decisions.', () =>
    evidenceOf(session),
  )
  answer('values', 'The inputs, variables and step results that an expression can read.', () =>
    session.scopes.at(isFinalPhase(session.phase) ? '' : session.waiting?.failure.step),
  )
  openUpdates(session)
  CancellationScope.current().cancelRequested.catch(() => session.cancel())
  return session
}

function answer(name: QueryName, description: string, handler: () => unknown): void {
  setHandler(defineQuery<unknown>(name), handler, { description })
}

const mostResults = 2000

/** Keeps only the most recent results, because query responses are subject to the payload size limit. */
const newestResults = (session: RunSession): StateAnswer =>
  mapResults(session.state(), (results) => Object.fromEntries(Object.entries(results).slice(-mostResults)))

const evidenceOf = ({ identity, startedMs, startedBy, journal }: RunSession): RunEvidence => ({
  run: identity,
  startedMs,
  ...startedBy,
  reason: memoOf().reason ?? '',
  entries: journal.entries,
  leftOut: journal.leftOut,
})
