import { withScriptLines } from '../../dsl/util/script-lines.ts'
import { groupKinds } from '../../dsl/program/shown-steps.ts'
import { elapsed } from '../../dsl/util/duration.ts'
import type { Plan, PlannedChange, PlannedStep } from '../../workflows/contract/plan.ts'
import { indentOf, type StepColumns, type StepRow, stepRow } from './step-row.ts'
import { fitted, hanging, type LineOptions, styled } from './terminal.ts'
import { changeText } from '../../views/run/plan.ts'
import { counted } from '../../audit/report/times.ts'

/** Formats a planned step: one line, followed by its commands and undo steps. */
export function planStepLines(step: PlannedStep, plan: Plan, options: LineOptions): readonly string[] {
  const { summary, depth } = step
  const notes = notesOf(step).join('  ')
  const below = `${indentOf(depth)}    `
  return [
    stepRow({ depth, mark: markFor(step, plan), summary, isDim: false, notes }, planColumns, options),
    ...detailsOf(step, plan)
      .flatMap((detail) =>
        typeof detail === 'string'
          ? hanging(detail, options.columns, below, below.length + 2)
          : [fitted(`${below}  ${detail.line}`, detail.isWhole ? Infinity : options.columns)],
      )
      .map((line) => styled(line, 'dim', options.colour)),
  ]
}

const planColumns: StepColumns = { notesAt: 58, leastSummary: 28, leastNotes: 16 }

const marks = {
  read: ['✔', 'green'],
  change: ['▸', 'cyan'],
  group: ['▾', 'dim'],
  waits: ['◷', 'cyan'],
  person: ['?', 'yellow'],
  refused: ['✖', 'red'],
  later: ['…', 'dim'],
} as const satisfies Readonly<Record<string, StepRow['mark']>>

function markFor(step: PlannedStep, plan: Plan): StepRow['mark'] {
  if (isRefused(step, plan)) return marks.refused
  if (step.asks !== undefined) return marks.person
  if (step.kind === 'wait' && step.said !== undefined) return marks.waits
  if (groupKinds.has(step.kind)) return marks.group
  if (step.effect !== undefined && step.effect !== 'read') return marks.change
  if (step.gate !== undefined && (step.gate.holds !== true || step.certainty !== 'sure')) return marks.waits
  return step.certainty === 'sure' ? marks.read : marks.later
}

const isRefused = ({ step }: PlannedStep, { verdict }: Plan): boolean =>
  verdict.kind === 'refused' && verdict.step === step

function notesOf(step: PlannedStep): readonly string[] {
  const { happens, certainty, standing, preview, expectedMs, effect } = step
  const now = certainty === 'now' ? ' currently' : ''
  return [
    ...(happens === 'perhaps' ? ['maybe'] : []),
    ...(effect === 'disrupt' || effect === 'destroy' ? [`${effect}s`] : []),
    ...(preview?.there === true ? [`nothing to do${now}`] : []),
    ...(standing === undefined
      ? []
      : [`tolerance ${standing.margin} (${standing.up} of ${standing.voters} up)`]),
    ...(expectedMs === undefined ? [] : [elapsed(expectedMs)]),
  ]
}

/**
 * Returns the detail lines of a step. Includes the step's result only if the run is certain to get the same result.
 * Omits the reason for a refusal, which appears in the plan's verdict.
 */
function detailsOf(step: PlannedStep, plan: Plan): readonly (string | LineOfFile)[] {
  const { gate, preview, said, certainty, noReturn, undo = [] } = step
  const changes = preview === undefined || preview.there ? [] : preview.changes
  const isSaid = said !== undefined && certainty === 'sure' && gate?.holds !== true && !isRefused(step, plan)
  return [
    ...(gate === undefined ? [] : [gateText(gate)]),
    ...(isSaid ? [said] : []),
    ...changes.flatMap((change) => [
      changeLine(change, step),
      ...differenceOf(change),
      ...scriptOf(change, step),
    ]),
    ...(changes.length > 0 && preview?.complete === false ? ['further changes depend on these'] : []),
    ...(undo.length === 0 ? [] : [`undo: ${undo.join('; ')}`]),
    ...(noReturn === undefined ? [] : ['rollback is not possible after this step']),
  ]
}

/**
 * A line that keeps its whitespace and is not wrapped. It is truncated to the terminal width unless `isWhole` is set.
 */
type LineOfFile = { readonly line: string; readonly isWhole?: true }

const differenceOf = (change: PlannedChange): readonly LineOfFile[] =>
  change.kind === 'edit' ? change.difference.map((line) => ({ line: line.replace(/[\s\p{C}]/gu, ' ') })) : []

function scriptOf(change: PlannedChange, step: PlannedStep): readonly LineOfFile[] {
  const lines = change.kind === 'command' ? withScriptLines(change.argv, step).lines : []
  return lines.map((line) => ({ line: line.replace(/[\s\p{C}]/gu, ' '), isWhole: true }))
}

function gateText({ stableMs = 0, timeoutMs }: NonNullable<PlannedStep['gate']>): string {
  return `waits up to ${elapsed(timeoutMs)}${stableMs > 0 ? `; must be stable for ${elapsed(stableMs)}` : ''}`
}

const changeLine = (change: PlannedChange, step: PlannedStep): string =>
  `${changeText(change, step)}${change.kind === 'command' ? stdinText(change.stdinBytes, step) : ''}`

/**
 * Formats the size of stdin. A user command's variables are also sent via stdin, but they are shown separately and not
 * counted.
 */
function stdinText(sent: number, { action, with: { stdin = '' } = {} }: PlannedStep): string {
  const bytes = action?.startsWith('host.run.') && typeof stdin === 'string' ? Buffer.byteLength(stdin) : sent
  return bytes > 0 ? ` < ${counted(bytes, 'byte')}` : ''
}
