import { ActivityFailure, HandlerUnfinishedPolicy } from '@temporalio/common'
import { CancellationScope, defineUpdate, proxyActivities, setHandler } from '@temporalio/workflow'
import { defined, recordOf } from '../../dsl/util/json.ts'
import { messageOf } from '../../dsl/util/text.ts'
import type { LoanEnd, LoanRequest } from '../contract/lock.ts'
import type { Borrower, FinishedRemedy } from '../contract/ports.ts'
import { rejection } from '../decisions/update-argument.ts'
import type { RunSession } from './run-session.ts'

/**
 * A waiting run can lend its locks to a remedy, which then holds them like any other run. The lender does nothing
 * until it has taken them back.
 */

type Activities = {
  readonly 'quorate.lend': (request: LoanRequest) => Promise<void>
  readonly 'quorate.lent': (request: LoanRequest) => Promise<LoanEnd>
}

const { 'quorate.lend': checkBorrower } = proxyActivities<Activities>({
  summary: 'check the remedy that asks for the lock',
  startToCloseTimeout: '20s',
  retry: { initialInterval: '300ms', maximumAttempts: 3 },
})

const { 'quorate.lent': awaitReturn } = proxyActivities<Activities>({
  summary: 'wait for the remedy, then look at the cluster',
  startToCloseTimeout: '1h',
  heartbeatTimeout: '10s',
  retry: { initialInterval: '300ms', maximumInterval: '5s' },
})

/** Each remedy stays in the run's state. */
const mostRemedies = 50

/** Lets remedies borrow a run's locks. `takeBack` acquires them again. */
export function openLending(session: RunSession, takeBack: () => Promise<void>): void {
  const requireIdle = ({ key }: Borrower): void => {
    const why = session.lentTo?.key === key ? undefined : whyNotNow(session)
    if (why !== undefined) throw rejection(why)
  }
  const lend = async (raw: unknown): Promise<void> => {
    const borrower = borrowerIn(raw)
    await checkBorrower({ run: session.identity, borrower }).catch((error: unknown) => {
      throw error instanceof ActivityFailure ? rejection(messageOf(error.cause)) : error
    })
    requireIdle(borrower)
    if (session.lentTo) return
    const { run, runbook, by, signer } = borrower
    const { ask, failure } = session.waiting ?? {}
    session.lend(borrower)
    session.note({
      ...{
        kind: 'decision',
        decision: 'remedy',
        outcome: 'accepted',
        value: runbook,
        by,
        comment: `run ${run}`,
      },
      ...{ door: 'start', update: '', ...defined({ signer, ask, step: failure?.step }) },
    })
    void untilReturned(session, borrower, takeBack)
  }
  // Handlers run in the workflow's own scope, which a cancellation ends.
  const handler = (raw: unknown) => CancellationScope.nonCancellable(() => lend(raw))
  setHandler(defineUpdate<void, [unknown]>('quorate.lend'), handler, {
    description: 'Used by workers to start a remedy under the lock of this run.',
    validator: (raw) => requireIdle(borrowerIn(raw)),
    unfinishedPolicy: HandlerUnfinishedPolicy.ABANDON,
  })
}

function borrowerIn(raw: unknown): Borrower {
  const { run, key, runbook, by, signer } = recordOf(raw)
  if (
    typeof run !== 'string' ||
    typeof key !== 'string' ||
    typeof runbook !== 'string' ||
    typeof by !== 'string'
  )
    throw rejection('Start a remedy with `quorate run RUNBOOK --under RUN`.')
  return { run, key, runbook, by, ...(typeof signer === 'string' && { signer }) }
}

function whyNotNow({ lentTo, idle, cancelRequested, remedies, loaded }: RunSession): string | undefined {
  if (lentTo) return `It has already lent its lock to run ${lentTo.run}.`
  if (loaded?.under !== undefined) return 'It is a remedy itself. End it first.'
  if (remedies.length >= mostRemedies) return `It has had ${mostRemedies} remedies, which is the limit.`
  if (idle === 'waiting' && !cancelRequested) return undefined
  return 'It is not waiting for a decision. Pause it with `quorate pause`, and try again once it has stopped.'
}

async function untilReturned(session: RunSession, borrower: Borrower, takeBack: () => Promise<void>) {
  const { identity: run, loaded, members } = session
  const clusters = run.cluster === undefined ? (loaded?.lock?.clusters ?? []) : [run.cluster]
  const { sight, started, ...end } = await awaitReturn({ run, borrower, clusters }).catch(unknownEnd)
  await takeBack()
  const pairs = [
    ...Object.entries(loaded?.services?.members ?? {}),
    ...members.declared.map((one) => [one.member, one.host]),
  ]
  const withHosts = (names: readonly string[]) => [
    ...new Set([...names, ...pairs.filter((pair) => pair.some((name) => names.includes(name))).flat()]),
  ]
  const replaced = end.replaced === 'all' ? 'all' : withHosts(end.replaced)
  const isUp = (member: string): boolean =>
    replaced === 'all' ||
    [...replaced, ...withHosts(started)].includes(member) ||
    sight?.members.some(({ name, reachable }) => name === member && reachable) === true
  const remedy: FinishedRemedy = {
    ...borrower,
    ...end,
    replaced,
    restarted: members.declared.flatMap(({ member, state }) =>
      state === 'stopped' && isUp(member) ? member : [],
    ),
    tried: Object.keys(session.state().tried),
    endedMs: Date.now(),
  }
  members.saw(sight, Date.now())
  session.lend(undefined, remedy)
}

/** Only a refusal by the gate ends the activity. The lock is taken back once the remedy has given it up. */
function unknownEnd(error: unknown): LoanEnd {
  if (!(error instanceof ActivityFailure)) throw error
  const standing = `The cluster could not be checked: ${messageOf(error.cause)}`
  return { outcome: 'outcome unknown', changed: [], started: [], replaced: 'all', isUnknown: true, standing }
}
