import { holds, render } from '../../dsl/expression/expression.ts'
import {
  type Consequence,
  consequencesIn,
  longestQuestion,
  mostConsequences,
} from '../../dsl/program/consequence.ts'
import type { QuestionStep } from '../../dsl/program/program.ts'
import type { Values } from '../../dsl/util/json.ts'
import { messageOf } from '../../dsl/util/text.ts'
import { StepFailure } from './failure.ts'

/** Evaluates a step's consequences. Returns undefined if it declares none. Throws if any is invalid or unknown. */
export function consequencesOf(step: QuestionStep, values: Values): readonly Consequence[] | undefined {
  if (step.kind !== 'approve' || step.consequences === undefined) return undefined
  const all = step.consequences.flatMap(({ if: condition, value }, at) => {
    if (condition && !holds(condition, values)) return []
    const rendered = render(value, values)
    try {
      return consequencesIn(rendered)
    } catch (error) {
      throw new StepFailure('failed', `consequence ${at + 1} is invalid: ${messageOf(error)}`)
    }
  })
  const size = all.reduce((sum, { text, brief = '' }) => sum + text.length + brief.length, 0)
  if (all.length <= mostConsequences && size <= longestQuestion) return all
  throw new StepFailure(
    'failed',
    `a question can have up to ${mostConsequences} consequences and ${longestQuestion} characters, but this one has ${all.length} and ${size}`,
  )
}
