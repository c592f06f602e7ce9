import { CancelledFailure } from '@temporalio/common'
import { condition } from '@temporalio/workflow'
import { asOwner, confirmCommand, ownerStep } from '../../dsl/policy/owner.ts'
import { identityText } from '../../dsl/policy/person.ts'
import { startTimeText } from '../../dsl/program/start-time.ts'
import { firstLines, shortened } from '../../dsl/util/text.ts'
import type { Approval } from '../contract/ports.ts'
import type { LoadedRun } from '../contract/run-api.ts'
import { rejected } from '../interpreter/approval.ts'
import { escaped } from '../interpreter/escaped.ts'
import { failure } from './end-failure.ts'
import { standaloneQuestion } from './questions.ts'
import { memoOf } from './run-memo.ts'
import type { RunSession } from './run-session.ts'

const longestMs = 24 * 60 * 60_000

/**
 * Waits until an authorized user confirms an unsigned start request, and returns the run with that user as its
 * requester. The request is the run's first question. Fails the run if the request is not confirmed.
 */
export async function untilConfirmed(session: RunSession, loaded: LoadedRun): Promise<LoadedRun> {
  const leftMs = 1000 * Math.floor(((loaded.requestUntilMs ?? Infinity) - Date.now()) / 1000)
  const expiresAfterMs = Math.max(1000, Math.min(longestMs, leftMs))
  const approval = questionOf(session.identity.id, loaded, expiresAfterMs)
  const at = { ask: 1, step: 'request', summary: `start ${loaded.program.name}` }
  const waiting = standaloneQuestion(at, approval, 'the run has not started; reject it instead')
  session.show({ phase: 'waiting', steps: [], waiting })
  await condition(() => session.decided || session.cancelRequested, expiresAfterMs)
  const decision = session.takeDecision()
  session.show({ phase: 'starting', steps: [] })
  if (decision?.kind === 'confirm') {
    const { isRequest: _isRequest, ...run } = loaded
    const { by, signer } = decision
    return { ...run, by, ...(signer !== undefined && { signer }) }
  }
  const cause = decision
    ? rejected(approval, decision)
    : session.cancelRequested
      ? undefined
      : session.expired(approval)
  await condition(() => session.written)
  if (cause === undefined)
    throw new CancelledFailure('Cancelled before it was confirmed. Nothing was changed.')
  throw failure('InputError', `The request was not confirmed: ${cause.message}. Nothing was changed.`)
}

function questionOf(
  id: string,
  { program, inputs, by, target, needsOwner, scheduled }: LoadedRun,
  expiresAfterMs: number,
): Approval {
  const { override = [] } = memoOf()
  const lines = [
    `The request to run ${program.name} comes from ${identityText({ by })} and has no valid signature.`,
    ...(target?.clusters.length ? [`Clusters: ${target.clusters.join(', ')}`] : []),
    ...(scheduled ? [`Scheduled for: ${startTimeText(scheduled)}`] : []),
    ...(override.length > 0 ? [`Guards it can override: ${[override].flat().join(', ')}`] : []),
    ...Object.entries(inputs).map(([name, value]) => `${name}: ${JSON.stringify(value)}`),
  ].map((line) => shortened(line, 1000))
  const ending = needsOwner
    ? [
        `No host is accessed until the worker's owner starts it, in the console or ${asOwner}:`,
        confirmCommand(id, '--ask', 1),
        ownerStep,
      ]
    : ['Confirm it with your key to start the run under your name. No host is accessed until then.']
  const all = [...firstLines(lines, 60, () => '… `quorate show --json` lists all inputs.'), ...ending]
  return {
    message: all.join('\n'),
    markdown: all.map((line) => escaped(line, 1000)).join('  \n'),
    request: true,
    expiresAfterMs,
    expiresMs: Date.now() + expiresAfterMs,
  }
}
