import { diffArrays } from 'diff'
import { stringify } from 'yaml'
import { asWritten } from '../../dsl/expression/as-written.ts'
import { allActionsOf, hooksOf, hookSummary } from '../../dsl/program/hooks.ts'
import type { PinnedAction, Place, Program, Step } from '../../dsl/program/program.ts'
import { defined, type Json, mapIn, mapValues } from '../../dsl/util/json.ts'
import type { LoadedRun } from '../../workflows/contract/run-api.ts'

export type Version = Pick<LoadedRun, 'program' | 'inputs' | 'inventory'>

interface Line {
  readonly text: string
  /** The step or section that the line belongs to. */
  readonly heading: string
}

const linesAround = 3
/** Comparing takes quadratic time in this number. */
export const mostChangedLines = 1000

/**
 * Compares two versions of a run as YAML. Comments and positions do not count, and called runbooks do. Returns no
 * lines if they are the same, and undefined if they differ too much.
 */
export function differenceOf(before: Version, after: Version): readonly string[] | undefined {
  const shared = Object.keys(allActionsOf(before.program)).filter(
    (name) => name in allActionsOf(after.program),
  )
  const parts = diffArrays(linesOf(before, shared), linesOf(after, shared), {
    comparator: (one, other) => one.text === other.text,
    maxEditLength: mostChangedLines,
  })
  if (parts === undefined) return undefined
  const all = parts.flatMap(({ value, removed, added }) =>
    value.map((line) => ({ ...line, mark: removed ? '-' : added ? '+' : ' ' })),
  )
  const shown: string[] = []
  let last = -Infinity
  for (const [at, { mark, heading }] of all.entries()) {
    if (mark === ' ') continue
    if (at - linesAround > last + 1) shown.push(`@ ${heading}`)
    const until = all.slice(at + 1, at + 1 + linesAround).findIndex((line) => line.mark !== ' ')
    const end = at + (until < 0 ? linesAround : until)
    for (const line of all.slice(Math.max(0, last + 1, at - linesAround), end + 1))
      shown.push(`${line.mark} ${line.text}`)
    last = end
  }
  return shown
}

function linesOf({ program, inputs, inventory }: Version, actions: readonly string[]): Line[] {
  const { title, cluster, lock, quorum, steps, outputs } = program
  const section = (heading: string, fields: object) =>
    yamlLines(fields, '').map((text) => ({ text, heading }))
  return [
    ...section('the inputs of this run', { inputs }),
    ...section('values from the inventory', defined({ inventory })),
    ...section('actions', {
      actions: Object.fromEntries(actions.map((name) => [name, shownAction(allActionsOf(program)[name])])),
    }),
    ...section(program.file, mapIn(asWritten(defined({ title, cluster, lock, quorum })))),
    ...listLines(program, { name: 'steps', steps, indent: '', heading: program.file }),
    ...section(program.file, Object.keys(outputs).length === 0 ? {} : { outputs: asWritten(outputs) }),
    ...hooksOf(program).flatMap(({ program: own, problem, inventory: read, ...hook }) => {
      const heading = hookSummary(hook)
      const fields = own
        ? { inputs: own.inputs, outputs: asWritten(own.outputs), inventory: read }
        : { problem }
      return [
        ...section(heading, { [heading]: defined(fields) }),
        ...(own ? listLines(own, { name: 'steps', steps: own.steps, indent: '  ', heading }) : []),
      ]
    }),
  ]
}

function shownAction(action: PinnedAction | undefined) {
  const { version, ...fields } = action ?? {}
  if (version === undefined) return fields
  const [declaration, script] = [version.declaration, version.program].map((sha256) => sha256.slice(0, 16))
  return { ...fields, 'digest of its declaration': declaration, 'digest of its script': script }
}

const yamlLines = (fields: object, indent: string): readonly string[] =>
  Object.keys(fields).length === 0
    ? []
    : stringify(fields, { lineWidth: 0, aliasDuplicateObjects: false, sortMapEntries: indent === '' })
        .replace(/\n$/, '')
        .split('\n')
        .map((line) => indent + line)

interface StepList {
  readonly name: string
  readonly steps: readonly Step[] | undefined
  readonly indent: string
  readonly heading: string
}

const listLines = (program: Program, { name, steps, indent, heading }: StepList): readonly Line[] =>
  steps === undefined
    ? []
    : [{ text: `${indent}${name}:`, heading }, ...steps.flatMap((step) => stepLines(program, step, indent))]

function stepLines(program: Program, step: Step, outer: string): readonly Line[] {
  const { undo, rescue, always, ...rest } = step
  const { steps, ...own } = { steps: undefined, ...rest }
  const { kind, name, id, onFailure, skippable, ...fields } = mapIn(asWritten(own))
  const written: Readonly<Record<string, Json | undefined>> = {
    name,
    id,
    ...(typeof kind === 'string' && !(kind in fields) && { kind }),
    ...fields,
    ...(onFailure !== 'pause' && { onFailure }),
    ...(skippable === true && { skippable }),
  }
  const [indent, heading] = [`${outer}  `, headingOf(program, step.at, name ?? id)]
  const [first = '', ...others] = yamlLines(defined(written), indent)
  return [
    ...[`${outer}- ${first.trimStart()}`, ...others].map((text) => ({ text, heading })),
    ...Object.values(
      mapValues({ steps, undo, rescue, always }, (list, part) =>
        listLines(program, { name: part, steps: list, indent, heading }),
      ),
    ).flat(),
  ]
}

const headingOf = (program: Program, { file = program.file, line }: Place, name: Json | undefined): string =>
  `${file}:${line}${typeof name === 'string' ? `, ${name.replaceAll('\n', ' ')}` : ''}`
