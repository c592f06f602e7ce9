import { readTextSync } from '../../activities/common/text-file.ts'
import type { StartRequest } from '../../client/start-run.ts'
import { type Invocation, UsageError } from '../command.ts'
import { withConnection } from '../connection.ts'
import { loadValidRunbook, requireValidInputs } from './check-inputs.ts'
import { readRunInputs } from './read-inputs.ts'

type WhatToRun = Pick<StartRequest, 'runbook' | 'inputs' | 'hash' | 'plan'>

export const likeFlag = {
  like: { value: 'RUN', help: 'use the runbook and inputs of this run; --input overrides them' },
}

/** Returns the runbook and its inputs, from the command line and from `--like`. Throws `UsageError`. */
export async function readRunbookAndInputs(
  invocation: Invocation,
): Promise<Pick<WhatToRun, 'runbook' | 'inputs'>> {
  const { positionals, flags, terminal, environment, local } = invocation
  const [named] = positionals
  const like = flags.text('like')
  if (like === undefined) {
    if (named === undefined) throw new UsageError('No runbook given. Specify a runbook name or --like RUN.')
    return { runbook: named, inputs: readRunInputs(invocation) }
  }
  const { readPastRun } = await import('../past-run.ts')
  // The local servers are slow to start, and their audit log is always at hand.
  const past = await (local
    ? readPastRun(like, undefined, invocation)
    : withConnection(invocation, (connection) => readPastRun(like, connection, invocation)))
  const runbook = named ?? past.runbook
  const program =
    (await loadValidRunbook(runbook, environment))?.program ??
    (runbook === past.runbook ? past.program : undefined)
  if (program === undefined)
    throw new UsageError(
      `--like must know the inputs of ${runbook}. Add its directory to QUORATE_RUNBOOKS. Nothing was started.`,
    )
  const { repeatInputs } = await import('./repeat-inputs.ts')
  const { inputs, lines } = repeatInputs(
    past,
    program,
    readRunInputs({ ...invocation, positionals: [runbook] }),
  )
  for (const line of lines) terminal.err(line)
  return { runbook, inputs }
}

/** Returns the runbook and its validated inputs, or those of `--plan`. Throws `UsageError`. */
export async function readRunRequest(invocation: Invocation): Promise<WhatToRun> {
  const { positionals, flags } = invocation
  const [runbook] = positionals
  const file = flags.text('plan')
  if (file === undefined) {
    if (runbook === undefined && !flags.on('like'))
      throw new UsageError('No runbook given. Specify a runbook name, --like RUN or --plan FILE.')
    const asked = await readRunbookAndInputs(invocation)
    await requireValidInputs(asked.runbook, asked.inputs, invocation)
    return asked
  }
  if (flags.on('like') || Object.keys(readRunInputs(invocation)).length > 0)
    throw new UsageError('The plan already contains the inputs. Remove --input, --cluster and --like.')
  const { plan, pin } = await planIn(file)
  if (runbook !== undefined && runbook !== plan.runbook)
    throw new UsageError(`${file} is a plan for ${plan.runbook}, not for ${runbook}.`)
  return { runbook: plan.runbook, inputs: plan.given, hash: plan.hash, plan: pin }
}

async function planIn(file: string) {
  const { readPlan } = await import('../../client/plan-file.ts')
  try {
    return readPlan(readTextSync(file, 2 ** 26), file)
  } catch (error) {
    if (error instanceof Error && 'code' in error)
      throw new UsageError(`Cannot read ${file}: ${error.message}.`, { cause: error })
    throw error
  }
}
