import { hostname } from 'node:os'
import { z } from 'zod'
import { RefusedError, UnknownOutcomeError } from '../../activities/common/failure.ts'
import { type Action, defineAction } from '../../activities/engine/action/action.ts'
import type { Environment } from '../../activities/engine/action/environment.ts'
import { outdatedStep, removedActionsAdvice, whatIsMissing } from '../../dsl/program/outdated.ts'
import { changedPart } from '../../dsl/program/pinned-version.ts'
import { systemOf } from '../../dsl/systems.ts'
import { own } from '../../dsl/util/json.ts'
import { filled } from '../../dsl/util/text.ts'
import type { ActionRequest } from '../../workflows/contract/ports.ts'
import type { WorkerParts } from '../parts.ts'

/**
 * Returns the action for a step. If the step was compiled for an action that is gone or has changed, returns one that
 * refuses it, so that the refusal is admitted and recorded like any other. After the first `attempt`, an older worker
 * may have begun the step, so its outcome is unknown and a rollback undoes it.
 */
export async function actionOrRefusal(
  name: string,
  catalogue: WorkerParts['catalogue'],
  request: ActionRequest,
  environment: Pick<Environment, 'inventory'>,
  attempt: number,
): Promise<Action> {
  const action = catalogue.get(name)
  const edited = whatWasEdited(name, catalogue, request)
  const what = edited?.what ?? whatIsMissing(name, Object.keys(request.with), action)
  if (action !== undefined && what === undefined) return action
  // The effect of an edited action says nothing about the earlier attempt.
  const mayHaveBegun = attempt > 1 && !request.gate && (edited !== undefined || action?.effect !== 'read')
  const restore =
    action === undefined || action.ofUser
      ? 'If it is a custom action, restore its file and retry.'
      : undefined
  const fix = edited?.fix ?? restore
  const message = filled([
    `This run needs ${what}.`,
    mayHaveBegun ? 'An earlier attempt at the step may have taken effect.' : 'The step did not run.',
    fix === undefined ? 'To get out,' : `${fix} Otherwise,`,
    `${request.undo ? 'abort the run' : 'roll the run back if it offers that, or abort it'}.${await nextCommand(request, environment)}`,
    edited === undefined && removedActionsAdvice,
  ]).join(' ')
  const prepare = (): never => {
    throw new (mayHaveBegun ? UnknownOutcomeError : RefusedError)(message, { code: outdatedStep })
  }
  return { ...(action ?? placeholder), name, prepare }
}

/** Describes how this worker's file of a custom action differs from the one that the run was compiled with. */
function whatWasEdited(name: string, catalogue: WorkerParts['catalogue'], { pinned }: ActionRequest) {
  const [action, file] = [catalogue.get(name), catalogue.broken?.get(name)]
  const worker = `the worker on ${hostname()}`
  if (action === undefined && file !== undefined)
    return {
      what: `the action ${name}, but ${file} has errors for ${worker}`,
      fix: `Fix what \`quorate lint ${file}\` lists, and retry.`,
    }
  const part = pinned && changedPart(pinned, action?.version)
  if (part === undefined) return undefined
  if (action === undefined)
    return {
      what: `the action ${name}, which ${worker} lacks`,
      fix: 'Add its file to QUORATE_ACTIONS, and retry.',
    }
  return {
    what:
      part === 'declaration'
        ? `the action ${name} as it was at its start, but ${worker} has another effect, input or output for it`
        : `the script of ${name} that may have been reviewed or approved, but ${worker} has an edited one`,
    fix: 'Restore its file and retry, or go on with the edited action: `quorate retry --reload`.',
  }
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
