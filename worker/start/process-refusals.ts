import { observeStanding } from '../../activities/engine/execute/standing.ts'
import { hostsNamedBy } from '../../dsl/inventory/lock-rules.ts'
import type { Closure } from '../../dsl/policy/windows.ts'
import { hooksOf, hookSummary } from '../../dsl/program/hooks.ts'
import type { RefusalCode } from '../../dsl/program/refusal-code.ts'
import { argvText } from '../../dsl/util/argv-text.ts'
import { present } from '../../dsl/util/text.ts'
import type { UnmetPrecondition } from '../../workflows/contract/ports.ts'
import type { PreflightRequest, UpcomingChange } from '../../workflows/contract/preflight.ts'
import type { WorkerParts } from '../parts.ts'
import { findClosure } from '../steps/change-process.ts'
import { observingContext } from '../steps/elsewhere.ts'
import { canDisrupt } from './load-hooks.ts'

/** Finds what a team's change process has against a run's start: a closed window, or a hook that cannot run. */
export async function findProcessRefusals(
  changes: readonly UpcomingChange[],
  request: PreflightRequest,
  parts: WorkerParts,
  signal: AbortSignal,
): Promise<readonly UnmetPrecondition[]> {
  const [first] = changes
  if (first === undefined) return []
  const refusals = [...(await ofWindows(changes, request, parts)), ...ofHooks(first, request)]
  if (refusals.length === 0) return []
  const context = await observingContext(request.run, parts, signal)
  const { members, isRecommended } = await observeStanding(context, { diagnose: true })
  // Each step of a repair is judged when its turn comes.
  return isRecommended || members.some(({ healthy }) => !healthy) ? [] : refusals
}

async function ofWindows(
  changes: readonly UpcomingChange[],
  { run, windows }: PreflightRequest,
  parts: WorkerParts,
): Promise<readonly UnmetPrecondition[]> {
  const disruptions = changes.filter(
    ({ action = '', quorum }) => quorum === 'kept' && canDisrupt(parts.catalogue.get(action)),
  )
  const [first] = disruptions
  if (windows === undefined || first === undefined) return []
  const hosts = [...new Set(disruptions.flatMap((change) => hostsNamedBy(change.with)))]
  const closure = await findClosure({ run, hosts }, parts, windows.atMs)
  if (closure === undefined) return []
  const hasEmergency = (await parts.authority.policy())?.emergency !== undefined
  const { step, summary } = first
  return [{ step, summary, optional: false, code: 'window', why: closedText(closure, hasEmergency) }]
}

const closedText = ({ why, opens }: Closure, hasEmergency: boolean): string =>
  present([
    why,
    opens !== undefined && `To run it then, add \`${argvText(['--at', opens])}\`.`,
    hasEmergency && 'If it cannot wait, add `--emergency --reason TEXT`.',
  ]).join(' ')

const ofHooks = ({ step }: UpcomingChange, { program }: PreflightRequest): readonly UnmetPrecondition[] =>
  (program.quorum === 'lost' ? [] : hooksOf(program)).flatMap(({ problem, ...hook }) =>
    problem === undefined
      ? []
      : {
          step,
          summary: hookSummary(hook),
          optional: false,
          code: 'hook-failed' satisfies RefusalCode,
          why: problem,
        },
  )
