import { readsBy, readsByTemplate } from '../../dsl/expression/expression.ts'
import type { Program, Step, Template } from '../../dsl/program/program.ts'
import { withoutCallees } from '../../dsl/program/every-step.ts'
import { cached } from '../../dsl/util/cached.ts'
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
  const needed = neededBy(program)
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
      needsOutputOf: (step) => needed.has(step),
    },
  })
  await planner.plan()
  return planner.notes.changes
}

const neededBy = cached((program: Program) => new Set(neededIn(program.steps, [])))

/**
 * Returns the steps whose outputs determine which steps run and with which inputs. The `outputs` of a called runbook
 * count only if its caller uses them.
 */
function neededIn(steps: readonly Step[], outputs: readonly Template[]): readonly Step[] {
  const own = withoutCallees(steps)
  const used = new Set([
    ...own.flatMap((step) => (step.if ? readsBy(step.if) : [])),
    ...own.flatMap((step) => (step.kind === 'forEach' ? readsBy(step.forEach) : [])),
    ...[...own.flatMap(templatesOf), ...outputs].flatMap(readsByTemplate),
  ])
  return own.flatMap((step) => {
    const isUsed = step.id !== undefined && (used.has(`steps.${step.id}`) || used.has('steps.*'))
    if (step.kind !== 'call') return isUsed ? [step] : []
    return neededIn(step.steps, isUsed ? Object.values(step.output ? [step.output] : step.outputs) : [])
  })
}

function templatesOf(step: Step): readonly Template[] {
  if (step.kind === 'set') return Object.values(step.set)
  if (step.kind === 'forEach') return [step.batch ?? [], step.atMost ?? []].flat()
  return 'with' in step ? Object.values(step.with) : []
}
