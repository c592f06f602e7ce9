import { asText, readsByTemplate, render } from './expression.ts'
import { mapValues, type Values } from '../util/json.ts'
import { parseMoment } from '../util/moment.ts'
import { messageOf } from '../util/text.ts'
import { nextOpening, type Opening, parseWindow } from '../util/time-window.ts'
import { wallClockOf } from '../util/time-zone.ts'
import type { Step, TimeTemplates } from '../program/program.ts'

/** The time of a `wait` step after its templates are rendered. It has either `until` or `window`. */
export type WaitedTime = { readonly [Key in keyof TimeTemplates]: string }

/** The input of the activity `quorate.opening`, which returns a `FoundOpening`. */
export interface OpeningRequest extends WaitedTime {
  readonly nowMs: number
}

export type FoundOpening = Opening | { readonly problem: string }

export const waitedTimeOf = (time: TimeTemplates, values: Values): WaitedTime =>
  mapValues({ ...time }, (template) => asText(render(template, values)))

/** Computes when a run can continue, using the time zone database of this process. */
export function findOpening({ until = '', window, zone, nowMs }: OpeningRequest): FoundOpening {
  try {
    if (window === undefined) return { fromMs: parseMoment(until, zone) }
    return nextOpening(parseWindow(window), wallClockOf(zone ?? ''), nowMs)
  } catch (error) {
    return { problem: messageOf(error) }
  }
}

/** Formats a time as `until 2027-03-01 02:00 (Europe/Berlin)` or `for the window Sat 02:00-04:00 (UTC)`. */
export const waitedTimeText = ({ until = '', window, zone }: WaitedTime): string =>
  `${window === undefined ? `until ${until}` : `for the window ${window}`}${zone === undefined ? '' : ` (${zone})`}`

/** Reports invalid times in unconditional `wait` steps that depend only on the inputs. */
export function invalidTimes(steps: readonly Step[], inputs: Values, nowMs: number): readonly string[] {
  return steps.flatMap((step) => {
    if (step.if !== undefined) return []
    if (step.kind === 'steps' || step.kind === 'parallel' || step.kind === 'forEach')
      return invalidTimes(step.steps, inputs, nowMs)
    if (step.kind !== 'wait' || step.time === undefined) return []
    const reads = Object.values({ ...step.time }).flatMap(readsByTemplate)
    if (!reads.every((name) => name.startsWith('inputs.'))) return []
    const problem = problemOf(step.time, inputs, nowMs)
    return problem === undefined ? [] : [`Step "${step.key}" has an invalid wait time: ${problem}`]
  })
}

function problemOf(time: TimeTemplates, inputs: Values, nowMs: number): string | undefined {
  try {
    const found = findOpening({ ...waitedTimeOf(time, { inputs }), nowMs })
    return 'problem' in found ? found.problem : undefined
  } catch (error) {
    return messageOf(error)
  }
}
