import { z } from 'zod'
import { RefusedError, UnknownOutcomeError } from '../../activities/common/failure.ts'
import { type Action, defineAction } from '../../activities/engine/action/action.ts'
import type { Environment } from '../../activities/engine/action/environment.ts'
import { outdatedStep, removedActionsAdvice, whatIsMissing } from '../../dsl/program/outdated.ts'
import { systemOf } from '../../dsl/systems.ts'
import { own } from '../../dsl/util/json.ts'
import type { ActionRequest } from '../../workflows/contract/ports.ts'

/**
 * Returns the action for a step. If the step was compiled for an action that is gone or has changed, returns one that
 * refuses it, so that the refusal is admitted and recorded like any other. After the first `attempt`, an older worker
 * may have begun the step, so its outcome is unknown and a rollback undoes it.
 */
export async function actionOrRefusal(
  name: string,
  action: Action | undefined,
  request: ActionRequest,
  environment: Pick<Environment, 'inventory'>,
  attempt: number,
): Promise<Action> {
  const what = whatIsMissing(name, Object.keys(request.with), action)
  if (action !== undefined && what === undefined) return action
  const mayHaveBegun = attempt > 1 && !request.gate && action?.effect !== 'read'
  const message = [
    `This run needs ${what}.`,
    mayHaveBegun ? 'An earlier attempt at the step may have taken effect.' : 'The step did not run.',
    action === undefined || action.ofUser
      ? 'If it is a custom action, restore its file, restart the workers and retry. Otherwise,'
      : 'To get out,',
    `${request.undo ? 'abort the run' : 'roll the run back, or abort it'}.${await nextCommand(request, environment)}`,
    removedActionsAdvice,
  ].join(' ')
  const prepare = (): never => {
    throw new (mayHaveBegun ? UnknownOutcomeError : RefusedError)(message, { code: outdatedStep })
  }
  return { ...(action ?? placeholder), name, prepare }
}

async function nextCommand({ run }: ActionRequest, environment: Pick<Environment, 'inventory'>) {
  if (run.cluster === undefined) return ''
  // If the inventory is unreadable, the step still has to be refused.
  const inventory = await environment.inventory().catch(() => undefined)
  const cluster = inventory && own(inventory.clusters, run.cluster)
  if (cluster === undefined) return ''
  return ` Then follow the advice of \`quorate run ${systemOf(cluster).runbooks.inspect} -c ${run.cluster}\`.`
}

const placeholder = defineAction({
  name: '',
  title: '',
  doc: '',
  effect: 'read',
  needs: [],
  subject: [],
  input: z.object({}),
  output: z.object({}),
  example: {},
  run: async () => ({}),
})
