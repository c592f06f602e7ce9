import { readTextSync } from '../../activities/common/text-file.ts'
import type { StartRequest } from '../../client/start-run.ts'
import { type Invocation, UsageError } from '../command.ts'
import { requireValidInputs } from './check-inputs.ts'
import { readRunInputs } from './read-inputs.ts'

type WhatToRun = Pick<StartRequest, 'runbook' | 'inputs' | 'hash' | 'plan'>

/** Returns the runbook and its validated inputs, from the command line or from `--plan`. Throws `UsageError`. */
export async function readRunRequest(invocation: Invocation): Promise<WhatToRun> {
  const { positionals, flags } = invocation
  const [runbook] = positionals
  const file = flags.text('plan')
  const inputs = readRunInputs(invocation)
  if (file === undefined) {
    if (runbook === undefined)
      throw new UsageError('No runbook given. Specify a runbook name or --plan FILE.')
    await requireValidInputs(runbook, inputs, invocation)
    return { runbook, inputs }
  }
  if (Object.keys(inputs).length > 0)
    throw new UsageError('The plan already contains the inputs. Remove --input and --cluster.')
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
