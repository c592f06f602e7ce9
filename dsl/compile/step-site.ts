import { complain, originOf, type BlockContext, type TypeScope, type ScopeContext } from './compiler.ts'
import { parseDuration } from '../util/duration.ts'
import { onFailures, type Step } from '../program/program.ts'
import type { ProblemDetails } from '../yaml/source.ts'
import type { Type } from '../expression/types.ts'
import { childOf, entriesOf, entryOf, stringIn, type YamlNode } from '../yaml/yaml-node.ts'

/** A compiled list of steps. */
export interface CompiledSteps {
  readonly steps: readonly Step[]
  /** The scope after the last step. */
  readonly scope: TypeScope
  /** True if any step has an effect. */
  readonly changes: boolean
}

/** The context for compiling one step. */
export interface CompileContext extends ScopeContext {
  readonly block: BlockContext
  readonly node: YamlNode
  readonly key: string
  /** Compiles nested steps. The step numbers in generated keys start after `first`. */
  readonly compileInner: (
    scope: TypeScope,
    list: YamlNode | undefined,
    block: BlockContext,
    first?: number,
  ) => CompiledSteps
}

/** The part of a compiled step that depends on its kind. */
export interface StepBody {
  /** Undefined if the step has errors. */
  readonly fields: KindFields | undefined
  /** The scope after the step has run. `undo` steps see it as well. */
  readonly scope: TypeScope
  readonly changes: boolean
}

/** The fields common to all step kinds. */
export type CommonFields = Omit<Extract<Step, { readonly kind: 'steps' }>, 'kind' | 'steps' | 'phase'>
export type KindFields = Step extends infer Kind
  ? Kind extends Step
    ? Omit<Kind, keyof CommonFields>
    : never
  : never

/** Returns the fields that a step shares with the steps the compiler generates for it. */
export function ownFields({ compiler, block, node, key }: CompileContext) {
  const [written, skippable] = [stringIn(node, 'onFailure'), childOf(node, 'skippable')]
  return {
    key,
    at: originOf(compiler, node.range.start),
    onFailure: onFailures.find((known) => known === written) ?? block.onFailure ?? 'pause',
    skippable: skippable?.kind === 'scalar' && skippable.value === true,
  }
}

/** Returns the step lists nested in a step, except `undo`. */
export const listsIn = (step: YamlNode): readonly YamlNode[] => [
  ...['steps', 'parallel', 'else', 'rescue', 'always'].flatMap((key) => childOf(step, key) ?? []),
  ...entriesOf(childOf(step, 'cases')).map(({ value }) => value),
]

/** Adds the outputs of a step to a scope. */
export function withOutputs(scope: TypeScope, id: string | undefined, type: Type): TypeScope {
  return id === undefined ? scope : { ...scope, steps: { ...scope.steps, [id]: type } }
}

/** Reports a key that is not allowed, if the step has it. */
export function rejectKey({ compiler, node }: CompileContext, key: string, complaint: ProblemDetails): void {
  const entry = entryOf(node, key)
  if (entry !== undefined) complain(compiler, entry.keyRange, complaint)
}

const minDurationMs = 100

/** Parses the duration in a step key, and reports it if it is too short. */
export function durationOf(
  { compiler, node }: CompileContext,
  key: 'timeout' | 'every',
  duration: string | undefined,
): number | undefined {
  const ms = duration === undefined ? undefined : parseDuration(duration)
  const given = childOf(node, key)
  if (ms === undefined || ms >= minDurationMs || given === undefined) return ms
  const message = `"${key}" must be at least ${minDurationMs}ms.`
  return complain(compiler, given.range, { code: 'WRONG_VALUE', message })
}
