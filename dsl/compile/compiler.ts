import type { Effect, OnFailure, PinnedAction, Place, Quorum, CallStep } from '../program/program.ts'
import type { ActionSpec, Catalogue } from '../program/action-spec.ts'
import { cached } from '../util/cached.ts'
import { KnownTypes, typedEnvironment } from '../expression/cel-types.ts'
import type { CheckedExpression } from '../expression/check-expression.ts'
import { inventoryType } from '../inventory/inventory-facts.ts'
import { durationText } from '../util/duration.ts'
import type { Problem } from '../yaml/problem.ts'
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
import type { RunbookSource } from './runbook-schema.ts'

/** A runbook that others can call. */
export interface RunbookText {
  /** The path shown in error messages. */
  readonly file: string
  readonly text: string
  /** Another file that defines a runbook with the same name. A runbook with an ambiguous name cannot be called. */
  readonly also?: string
  /** Set for a file of Quorate's own library. */
  readonly builtIn?: true
  readonly templates?: TemplateFiles
}

/** The template files that a runbook names, by the path that it gives. `why` is a clause: "it does not exist". */
export type TemplateFiles = Readonly<
  Record<string, { readonly file: string; readonly text: string } | { readonly why: string }>
>

/** The runbooks that can be called, by name. */
export type Library = ReadonlyMap<string, RunbookText>

/** State that a runbook shares with all runbooks that it calls. */
export interface Shared {
  readonly catalogue: Catalogue
  readonly library: Library
  readonly warnings: Problem[]
  /** Valid expressions, keyed by the scalar that contains them and then by offset. */
  readonly checked: WeakMap<YamlNode, Map<number, CheckedExpression>>
  /** Called runbooks without errors, by name and call context. */
  readonly callees: Map<string, CompiledCallee>
  /** The number of steps compiled so far in called runbooks. */
  calledSteps: number
  /** Compiles a called runbook. If the runbook cannot be called, reports the reason and returns undefined. */
  readonly compileCallee: (
    compiler: Compiler,
    name: string,
    node: YamlNode,
    block: BlockContext,
  ) => CompiledFile | undefined
}

/** The compilation state of one file. */
export class Compiler {
  readonly source: Source
  readonly shared: Shared
  /** The names of the calling runbooks, from the outermost to this one. */
  readonly path: readonly string[]
  readonly quorum: Quorum
  readonly templates: TemplateFiles
  /** The total length of the template files in the program, counted once for each use. */
  templateLength = 0
  readonly problems: Problem[] = []
  /** The position of every step id in the file. Complete before the first step is compiled. */
  readonly ids = new Map<string, Range>()
  /** The actions that the program uses. */
  readonly pinned = new Map<string, PinnedAction>()
  /** The runbooks that this file calls, directly or indirectly. */
  readonly calls = new Set<string>()
  /** The scope at each `end` step. */
  readonly ends: TypeScope[] = []
  /** The possible values of each input, keyed by the expression that reads the value. */
  readonly choices = new Map<string, readonly string[]>()
  /** Entries of an enclosing `with` that no step has used so far. */
  readonly unusedInputs = new Set<YamlEntry>()
  readonly #types = new KnownTypes()
  readonly environmentOf = cached((scope: TypeScope) => typedEnvironment(variablesOf(scope), this.#types))

  constructor(
    source: Source,
    shared: Shared,
    path: readonly string[],
    quorum: Quorum,
    templates: TemplateFiles = {},
  ) {
    this.source = source
    this.shared = shared
    this.path = path
    this.quorum = quorum
    this.templates = templates
  }
}

/** The names that expressions can read at a given point. Immutable: each step creates the scope of the next one. */
export interface TypeScope {
  readonly inputs: ObjectType
  /** Types of outputs, by step id. */
  readonly steps: Readonly<Record<string, Type>>
  readonly vars: Readonly<Record<string, Type>>
  /** Other variables: loop variables, `gate`, `failure` and `outcome`. */
  readonly locals: Readonly<Record<string, Type>>
  /** Why a value cannot be read here, by path: `steps.ID` or `vars.NAME`. */
  readonly absent: Readonly<Record<string, Absence>>
}

/** The context in which an expression is compiled. */
export interface ScopeContext {
  readonly compiler: Compiler
  readonly scope: TypeScope
}

/** The context of a list of steps. */
export interface BlockContext {
  /** The prefix of the keys of these steps. Empty, or ends with `/`. */
  readonly prefix: string
  readonly inUndo: boolean
  /** True if `undo` and `noReturn` are ignored, as in a runbook that is called from `undo` or `always`. */
  readonly ignoreUndo: boolean
  /** Steps in `always` and parallel steps must not disrupt or destroy anything. */
  readonly within?: 'always' | 'parallel'
  /** Variables that cannot be set here, because parallel steps read them. */
  readonly readOnlyVars?: ReadonlySet<string>
  /** Inputs from enclosing `with` blocks, innermost first. A step inherits the required inputs that it omits. */
  readonly given?: readonly YamlEntry[]
  /** The default for steps that do not set `onFailure`. */
  readonly onFailure?: OnFailure
  readonly inChecks?: true
  /** Set where `end` is not allowed: in this file's `undo`, `always` and parallel steps. */
  readonly cannotEnd?: true
}

/** A called runbook after compilation. It is the same for every caller. */
export interface CompiledCallee extends Pick<Compiler, 'pinned' | 'calls' | 'templateLength'> {
  /** The compiled runbook, without a prefix on its step keys. */
  readonly callee: CompiledFile
  readonly warnings: readonly Problem[]
  /** The number of steps, including those of the runbooks that it calls. */
  readonly steps: number
}

/** A compiled file, from which a program or a `call` step is built. */
export interface CompiledFile extends Pick<
  CallStep,
  'inputs' | 'steps' | 'outputs' | 'output' | 'cluster' | 'lock' | 'part'
> {
  readonly heading: Pick<RunbookSource, 'name' | 'title' | 'description' | 'situation' | 'quorum'>
  readonly effect: Effect
  /** The type of all outputs together. */
  readonly type: Type
}

const runType = objectType('run', { id: text, runbook: text, startedAt: text, by: text })

/** Names that a loop variable cannot have. `inventory` is allowed, and shadows the inventory. */
const rootNames = new Set(['inputs', 'vars', 'steps', 'run', 'gate', 'failure', 'outcome'])

/** Keywords, functions and types of CEL. */
const reservedWords: ReadonlySet<string> = new Set(
  (
    'as break const continue else for function if import let loop package namespace return var void while ' +
    'prototype cel string bool int uint double map list bytes type dyn optional'
  ).split(' '),
)

/** True if a loop variable cannot have this name. */
export const isNameTaken = ({ locals }: TypeScope, name: string): boolean =>
  rootNames.has(name) || Object.hasOwn(locals, name) || reservedWords.has(name)

/** Returns the types of all variables that an expression can read in a scope. */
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

/** Returns the source position to store in a program. For called runbooks, it includes the file name. */
export function originOf({ source, path }: Compiler, offset: number): Place {
  const at = placeAt(source, offset)
  return path.length > 1 ? { ...at, file: fileName(source.file) } : at
}

/** Returns the file name without directories. */
export function fileName(file: string): string {
  return file.replace(/^.*[/\\]/, '')
}

/** Reports an error. Returns undefined, which is also the result of compiling anything that has errors. */
export function complain(compiler: Compiler, range: Range, complaint: ProblemDetails): undefined {
  compiler.problems.push(problemAt(compiler.source, range, complaint))
}

export function warn({ source, shared }: Compiler, range: Range, warning: ProblemDetails): void {
  shared.warnings.push(problemAt(source, range, warning))
}

/** Warns about the use of an internal action or part, except in the library's own files. */
export function warnOfInternal(compiler: Compiler, range: Range, subject: string): void {
  const user = compiler.shared.library.get(compiler.path.at(-1) ?? '')
  if (user?.builtIn && user.file === compiler.source.file) return
  const message = `${subject} is internal to the library, and any release can change or remove it.`
  const hint = 'Call a library runbook instead, or run `quorate lint` before each upgrade.'
  warn(compiler, range, { code: 'INTERNAL', message, hint })
}

/** Reports a duration without a unit, which is read as milliseconds. Below a second, it was surely meant as seconds. */
export function checkUnit(compiler: Compiler, { range, ...node }: YamlNode): void {
  if (node.kind !== 'scalar' || typeof node.value !== 'number' || node.value === 0) return
  const message = `This means ${durationText(node.value)}: a duration without a unit is read as milliseconds.`
  const hint = `Write ${durationText(node.value)}, or ${node.value}s if you meant seconds.`
  if (node.value >= 1000) warn(compiler, range, { code: 'NO_UNIT', message, hint })
  else
    complain(compiler, range, {
      code: 'WRONG_VALUE',
      message,
      hint: `${hint} See "Give short durations a unit" in CHANGELOG.md.`,
    })
}

export const outputType = cached((action: ActionSpec): Type => typeOfSchema(action.output, action.name))

/** Adds an action's properties to the program. */
export function pin(
  { pinned }: Compiler,
  { name, title, effect, subject, timeoutMs, retry, recovery, version }: ActionSpec,
): void {
  pinned.set(name, {
    name,
    title,
    effect,
    subject,
    timeoutMs,
    retry,
    ...(recovery && { recovery }),
    ...(version && { version }),
  })
}

/** Why a value cannot be read, and what to do about it. */
export interface Absence {
  readonly message: string
  readonly hint?: string
}

/** Returns the type of `inputs.NAME`. */
export function inputType({ shared }: Compiler, spec: InputSpec): Type {
  const action = spec.of === undefined ? undefined : shared.catalogue.get(spec.of)
  return typeOfInput(spec, action && outputType(action))
}
