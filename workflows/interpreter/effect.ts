import type { Json, Program, Step } from '../../dsl/program/program.ts'
import { recordOf } from '../../dsl/util/json.ts'

/** True if a step may change something. */
export const isEffect = (program: Program, step: Step): boolean =>
  step.kind === 'manual' || (step.kind === 'uses' && program.actions[step.uses]?.effect !== 'read')

/** True if an action reports that the inventory does not configure it. Its step is displayed as not needed. */
export const isNotConfigured = (output: Json | undefined): boolean =>
  recordOf(output)['notConfigured'] === true
