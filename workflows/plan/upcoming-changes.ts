import { readsBy, readsByTemplate } from '../../dsl/expression/expression.ts'
import { everyStep } from '../../dsl/program/every-step.ts'
import type { Program, Step, Template } from '../../dsl/program/program.ts'
import type { PlanPorts } from '../contract/plan.ts'
import type { PreflightRequest, UpcomingChange } from '../contract/preflight.ts'
import { initialValues } from '../interpreter/initial-values.ts'
import { Planner } from './planner.ts'

/**
 * Returns the changes that a run will make, in order. Walks the program like a plan, but previews nothing and runs only
 * the reads that the changes depend on.
 */
export async function findUpcomingChanges(
  request: PreflightRequest,
  read: PlanPorts['read'],
  breathe?: PlanPorts['breathe'],
): Promise<readonly UpcomingChange[]> {
  const { run, program, startedAt, ended } = request
  const used = namesUsedBy(program)
  const planner = new Planner({
    program,
    given: initialValues(request, run, startedAt),
    ports: {
      read,
      breathe,
      preview: async () => ({ changes: [], complete: false }),
      report: () => undefined,
    },
    ...(run.cluster !== undefined && { locked: run.cluster }),
    skipsRecovered: true,
    preflight: {
      ended,
      needsOutputOf: ({ id }) => id !== undefined && (used.has(`steps.${id}`) || used.has('steps.*')),
    },
  })
  await planner.plan()
  return planner.notes.changes
}

/**
 * Returns the names that determine which steps run and with which inputs. May include extra names, because called
 * runbooks can reuse step IDs.
 */
const namesUsedBy = ({ steps }: Program): ReadonlySet<string> =>
  new Set(
    everyStep(steps).flatMap((step) => [
      ...(step.if ? readsBy(step.if) : []),
      ...(step.kind === 'forEach' ? readsBy(step.forEach) : []),
      ...templatesOf(step).flatMap(readsByTemplate),
    ]),
  )

function templatesOf(step: Step): readonly Template[] {
  if (step.kind === 'set') return Object.values(step.set)
  if (step.kind === 'call')
    return [...Object.values(step.with), ...Object.values(step.output ? [step.output] : step.outputs)]
  if (step.kind === 'forEach') return [step.batch ?? [], step.atMost ?? []].flat()
  return 'with' in step ? Object.values(step.with) : []
}
