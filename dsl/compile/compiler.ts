import type { Program } from '../program/program.ts'
import type { ActionSpec, Catalogue } from '../program/action-spec.ts'
import { cached } from '../util/cached.ts'
import { noTypes, typedEnvironment, type TypedEnvironment } from '../expression/cel-types.ts'
import type { CheckedExpression } from '../expression/check-expression.ts'
import { inventoryType } from '../inventory/inventory-facts.ts'
import { durationText } from '../util/duration.ts'
import type { Problem } from '../yaml/problem.ts'
import type { Effect, OnFailure, PinnedAction, Place, Quorum, Step, Template } from '../program/program.ts'
import type { InputSpec } from '../program/input-spec.ts'
import { placeAt, problemAt, type ProblemDetails, type Range, type Source } from '../yaml/source.ts'
import {
  objectType,
  text,
  typeOfInput,
  typeOfSchema,
  type ObjectType,
  type Type,
} from '../expression/types.ts'
import type { YamlEntry, YamlNode } from '../yaml/yaml-node.ts'

/** A runbook that others may call. */
export interface RunbookText {
  /** The path that problems show. */
  readonly file: string
  readonly text: string
  /** Another file with a runbook of the same name. The name is then ambiguous and cannot be called. */
  readonly also?: string
}

/** The runbooks that may be called, by name. */
export type Library = ReadonlyMap<string, RunbookText>

/** State that a runbook shares with all runbooks that it calls. */
export interface Shared {
  readonly catalogue: Catalogue
  readonly library: Library
  readonly warnings: Problem[]
  /** Valid expressions, by the scalar that contains them and their offset in it. */
  readonly checked: WeakMap<YamlNode, Map<number, CheckedExpression>>
  /** Called runbooks without errors, by name and place. */
  readonly callees: Map<string, CompiledCallee>
  /** The number of steps compiled so far in called runbooks. */
  calledSteps: number
  /** Compiles a called runbook. Returns undefined and reports the reason if it cannot be called. */
  readonly compileCallee: (
    compiler: Compiler,
    name: string,
    node: YamlNode,
    block: BlockContext,
  ) => Callee | undefined
}

/** State of the compilation of one file. */
export interface Compiler {
  readonly source: Source
  readonly shared: Shared
  /** The names of the calling runbooks, from the first to this one. */
  readonly path: readonly string[]
  readonly quorum: Quorum
  readonly problems: Problem[]
  /** The position of every step id in the file. Complete before the first step is compiled. */
  readonly ids: Map<string, Range>
  /** The actions that the program uses. */
  readonly pinned: Map<string, PinnedAction>
  /** The runbooks that it calls, and those that they call. */
  readonly calls: Set<string>
  /** The scope at each `end` step. */
  readonly ends: TypeScope[]
  /** The values that an input or an answer can have, by the expression that reads it. */
  readonly choices: Map<string, readonly string[]>
  /** The values of a `with` around several steps that no step has taken so far. */
  readonly unusedInputs: Set<YamlEntry>
  readonly environmentOf: (scope: TypeScope) => TypedEnvironment
}

/** The names that expressions can read at one place. Immutable: each step creates the scope of the next one. */
export interface TypeScope {
  readonly inputs: ObjectType
  /** Types of outputs, by step id. */
  readonly steps: Readonly<Record<string, Type>>
  readonly vars: Readonly<Record<string, Type>>
  /** Other variables: of loops, `gate`, `failure` and `outcome`. */
  readonly locals: Readonly<Record<string, Type>>
  /** Why a value cannot be read here, by path: `steps.ID` or `vars.NAME`. */
  readonly absent: Readonly<Record<string, Absence>>
}

/** The context in which an expression is compiled. */
export interface ScopeContext {
  readonly compiler: Compiler
  readonly scope: TypeScope
}

/** The position of a list of steps. */
export interface BlockContext {
  /** The prefix of the keys of these steps. Empty, or ends with `/`. */
  readonly prefix: string
  readonly inUndo: boolean
  /** True if `undo` and `noReturn` are ignored, as in a runbook that is called from `undo` or `always`. */
  readonly ignoreUndo: boolean
  /** Steps in `always` and parallel steps may not disrupt or destroy anything. */
  readonly within?: 'always' | 'parallel'
  /** Variables that cannot be set here, because parallel steps read them. */
  readonly readOnlyVars?: ReadonlySet<string>
  /** Inputs for the steps that need them and leave them out, the nearest first. */
  readonly given?: readonly YamlEntry[]
  /** For the steps that have none. */
  readonly onFailure?: OnFailure
  readonly inChecks?: true
  /** Set in the `undo`, `always` and parallel steps of this file. */
  readonly cannotEnd?: true
}

/** A called runbook after compilation. It is the same for every caller. */
export interface CompiledCallee extends Pick<Compiler, 'pinned' | 'calls'> {
  /** The keys of its steps have no prefix. */
  readonly callee: Callee
  readonly warnings: readonly Problem[]
  /** The number of steps, including those of the runbooks that it calls. */
  readonly steps: number
}

/** A compiled runbook that another one calls. */
export interface Callee {
  readonly title: string
  readonly inputs: Readonly<Record<string, InputSpec>>
  readonly cluster: Template | undefined
  readonly lock?: Program['lock']
  readonly quorum: Quorum
  readonly effect: Effect
  readonly steps: readonly Step[]
  readonly outputs: Readonly<Record<string, Template>>
  readonly output: Template | undefined
  readonly isPart: boolean
  /** The type of all outputs together. */
  readonly type: Type
}

const runType = objectType('run', { id: text, runbook: text, startedAt: text, by: text })

/** The names that a loop variable cannot have. One named `inventory` hides the inventory. */
export const rootNames: readonly string[] = ['inputs', 'vars', 'steps', 'run', 'gate', 'failure', 'outcome']

/** The types of all variables that an expression can read in a scope. */
export function variablesOf({ inputs, vars, steps, locals }: TypeScope): Readonly<Record<string, Type>> {
  return {
    inputs,
    vars: objectType('vars', vars),
    steps: objectType('steps', steps),
    run: runType,
    inventory: inventoryType,
    ...locals,
  }
}

export function compilerFor(
  source: Source,
  shared: Shared,
  { path, quorum }: Pick<Compiler, 'path' | 'quorum'>,
): Compiler {
  const types = noTypes()
  const environmentOf = cached((scope: TypeScope) => typedEnvironment(variablesOf(scope), types))
  const own = {
    problems: [],
    ids: new Map(),
    pinned: new Map(),
    calls: new Set<string>(),
    ends: [],
    choices: new Map(),
    unusedInputs: new Set<YamlEntry>(),
  }
  return { source, shared, path, quorum, ...own, environmentOf }
}

/** The position that a program stores. It includes the file name in called runbooks. */
export function originOf({ source, path }: Compiler, offset: number): Place {
  const at = placeAt(source, offset)
  return path.length > 1 ? { ...at, file: fileName(source.file) } : at
}

/** The file name without directories. */
export function fileName(file: string): string {
  return file.replace(/^.*[/\\]/, '')
}

export function complain(compiler: Compiler, range: Range, complaint: ProblemDetails): void {
  compiler.problems.push(problemAt(compiler.source, range, complaint))
}

/** Warns about a duration without a unit, which counts as milliseconds. */
export function warnOfNumber({ source, shared }: Compiler, { range, ...node }: YamlNode): void {
  if (node.kind !== 'scalar' || typeof node.value !== 'number' || node.value === 0) return
  const message = `This means ${durationText(node.value)}: a duration without a unit counts as milliseconds.`
  const hint = `Write ${durationText(node.value)}, or ${node.value}s if seconds are meant.`
  shared.warnings.push(problemAt(source, range, { code: 'NO_UNIT', message, hint }))
}

export const outputType = cached((action: ActionSpec): Type => typeOfSchema(action.output, action.name))

/** Adds an action to the program. */
export function pin(
  { pinned }: Compiler,
  { name, title, effect, subject, timeoutMs, retry }: ActionSpec,
): void {
  pinned.set(name, { name, title, effect, subject, timeoutMs, retry })
}

/** Why a value cannot be read, and what to do about it. */
export interface Absence {
  readonly message: string
  readonly hint?: string
}

/** The type of `inputs.NAME`. */
export function inputType({ shared }: Compiler, spec: InputSpec): Type {
  const action = spec.of === undefined ? undefined : shared.catalogue.get(spec.of)
  return typeOfInput(spec, action && outputType(action))
}
