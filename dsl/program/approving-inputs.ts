import { everyStep, objectsIn } from './every-step.ts'
import type { ApproveStep, CallStep, Program, Step } from './program.ts'

type Body = Pick<Program, 'inputs' | 'steps'>

/** Returns the inputs that an `inAdvance` reads. */
export const approvingInputs = (program: Body): readonly string[] =>
  throughCalls(program, ({ steps }) => approvalsIn(steps).flatMap(readInAdvance))

/**
 * Returns the inputs whose values hold for one run only: those that approve in advance, switch a question off or are
 * declared as not repeatable.
 */
export const unrepeatableInputs = (program: Body): readonly string[] =>
  throughCalls(program, ({ inputs, steps }) => [
    ...Object.keys(inputs).filter((name) => inputs[name]?.repeatable === false),
    ...approvalsIn(steps).flatMap((step) => [
      ...readInAdvance(step),
      ...inputsIn(step.if?.source).filter((name) => inputs[name]?.type === 'boolean'),
    ]),
  ])

/** Adds the inputs from which a call computes such an input of the called runbook. */
function throughCalls(body: Body, find: (body: Body) => readonly string[]): readonly string[] {
  const passedOn = callsIn(body.steps).flatMap((call) =>
    throughCalls(call, find).flatMap((name) => objectsIn(call.with[name])),
  )
  const names = [...find(body), ...passedOn.flatMap(({ source }) => inputsIn(source))]
  return [...new Set(names)].filter((name) => Object.hasOwn(body.inputs, name))
}

/** Leaves out the calls inside called runbooks, which read other inputs. */
const callsIn = (steps: readonly Step[]): readonly CallStep[] =>
  steps.flatMap((step) => {
    const { undo = [], rescue = [], always = [] } = step
    const own = step.kind === 'call' ? [step] : callsIn('steps' in step ? step.steps : [])
    return [...own, ...callsIn([...undo, ...rescue, ...always])]
  })

const approvalsIn = (steps: readonly Step[]): readonly ApproveStep[] =>
  everyStep(steps).filter((step) => step.kind === 'approve')

/** The compiler appends the condition of `inAdvance` to the step's own. */
const readInAdvance = ({ if: condition, inAdvance }: ApproveStep): readonly string[] =>
  inAdvance ? inputsIn(condition?.source.slice(inAdvance.if?.source.length)) : []

const inputsIn = (source: unknown): readonly string[] =>
  (typeof source === 'string' && source.match(/(?<=\binputs\.)\w+/g)) || []
