import { holds, readsBy, readsByTemplate } from '../../dsl/expression/expression.ts'
import { type Expression, type Step, type Template } from '../../dsl/program/program.ts'
import { recordOf, type Values } from '../../dsl/util/json.ts'
import { loopItems } from '../../workflows/interpreter/step-context.ts'
import {
  knownValues,
  type Prediction,
  predictExpression,
  predictTemplate,
} from '../../workflows/plan/plan-knowledge.ts'
import type { StartContext, StepAtStart } from '../../workflows/plan/steps-at-start.ts'

/** Lists the errors of the expressions that a run must get past, and whose values cannot change. */
export function certainFailures({ step, here, ofCondition }: StepAtStart): readonly string[] {
  const { if: condition } = step
  return [
    condition && ofExpression(condition, ofCondition, (values) => holds(condition, values)),
    step.kind === 'forEach' && ofExpression(step.forEach, here, (values) => loopItems(step, values)),
    ...templatesOf(step).map((one) =>
      failureOf(readsByTemplate(one), here, () => predictTemplate(one, here)),
    ),
  ].filter((why) => typeof why === 'string')
}

function templatesOf(step: Step): readonly Template[] {
  if ('with' in step) return Object.values(step.with)
  if (step.kind === 'set') return Object.values(step.set)
  return step.kind === 'approve' || step.kind === 'manual' || step.kind === 'ask' ? [step.message] : []
}

const ofExpression = (expression: Expression, here: StartContext, evaluate: (values: Values) => unknown) =>
  failureOf(readsBy(expression), here, () => predictExpression(expression, here, evaluate))

function failureOf(
  reads: readonly string[],
  here: StartContext,
  predict: () => Prediction<unknown>,
): string | undefined {
  if (!here.required || !reads.every((name) => isFixed(name, knownValues(here)))) return undefined
  const one = predict()
  return one.kind === 'wrong' ? one.message : undefined
}

/** `run` is incomplete at the start, and so are the outputs and variables of steps that are left out. */
function isFixed(name: string, values: Values): boolean {
  const [root = '', field = ''] = name.split('.')
  if (root === 'vars') return Object.hasOwn(recordOf(values[root]), field)
  return root !== 'run' && root !== 'steps' && Object.hasOwn(values, root)
}
