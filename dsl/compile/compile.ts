import type { Catalogue } from '../program/action-spec.ts'
import { compileParts, isPartFile, quorumIn } from './compile-parts.ts'
import { cached } from '../util/cached.ts'
import {
  type BlockContext,
  type CompiledCallee,
  type CompiledFile,
  Compiler,
  complain,
  fileName,
  type Library,
  type RunbookText,
  type Shared,
  type TemplateFiles,
  warnOfInternal,
} from './compiler.ts'
import { countTemplates } from './compile-template-file.ts'
import { suggest } from '../util/near.ts'
import type { Checked, Problem } from '../yaml/problem.ts'
import type { Program, Step } from '../program/program.ts'
import { rejectionsOf } from './rejections.ts'
import { readYaml } from '../yaml/read-yaml.ts'
import { nameOnItsLine } from '../yaml/top-keys.ts'
import { rewrittenValues } from '../yaml/rewritten-values.ts'
import { sortProblems, type ProblemDetails } from '../yaml/source.ts'
import { childOf, stringIn, type YamlFile, type YamlNode } from '../yaml/yaml-node.ts'
import { defined } from '../util/json.ts'
import { mapInner } from '../program/every-step.ts'

export interface RunbookFile {
  /** The path shown in error messages. */
  readonly file: string
  readonly text: string
  readonly catalogue: Catalogue
  /** The runbooks that this one can call. */
  readonly library?: Library
  readonly templates?: TemplateFiles
}

/** Compiles a runbook together with the runbooks that it calls. Reports all problems at once. Never throws. */
export function compileRunbook({
  file,
  text,
  catalogue,
  library = new Map(),
  templates,
}: RunbookFile): Checked<Program> {
  const inLibrary = [...library.values()].find((one) => one.file === file && one.text === text)
  const yaml = readCached(inLibrary ?? { file, text })
  if (!yaml.ok) return yaml
  const { source, root } = yaml.value
  const shared: Shared = {
    catalogue,
    library,
    ...compiledWith(catalogue)(library),
    warnings: [...rewrittenValues(yaml.value)],
    calledSteps: 0,
    compileCallee,
  }
  const path = [stringIn(root, 'name') ?? '']
  // A part inherits its caller's `quorum`, and is checked again when it is called.
  const compiler = new Compiler(source, shared, path, isPartFile(root) ? 'lost' : quorumIn(root), templates)
  const parts = compileParts(compiler, root, { prefix: '', inUndo: false, ignoreUndo: false })
  if (parts === undefined || compiler.problems.length > 0)
    return { ok: false, problems: sortProblems(compiler.problems) }
  const warnings = sortProblems(shared.warnings)
  return { ok: true, value: programOf(compiler, parts), ...(warnings.length > 0 && { warnings }) }
}

/**
 * Returns the name in a runbook's text, if it can be read. A `name` on its own line is found without parsing the file,
 * because parsing would take most of the time needed to start a run.
 */
export function runbookName(file: string, text: string): string | undefined {
  const [plain, another] = text.matchAll(/^name: +([a-z][a-z0-9]*(?:[-.][a-z0-9]+)+) *\r?$/gm)
  if (plain !== undefined && another === undefined) return plain[1]
  const yaml = readYaml(file, text)
  return yaml.ok ? stringIn(yaml.value.root, 'name') : nameOnItsLine(text)
}

function programOf(compiler: Compiler, file: CompiledFile): Program {
  const { heading, cluster, lock, outputs, inputs, effect, steps } = file
  const { name, title, description, situation, quorum } = heading
  const actions = [...compiler.pinned].toSorted(([a], [b]) => (a < b ? -1 : 1))
  return {
    format: 1,
    name,
    title,
    description,
    ...defined({ situation }),
    file: fileName(compiler.source.file),
    quorum,
    actions: Object.fromEntries(actions),
    inputs,
    effect,
    steps,
    ...rejectionsOf(steps),
    outputs,
    ...defined({ cluster, lock }),
  }
}

const compileCallee: Shared['compileCallee'] = (compiler, name, node, block) => {
  const text = compiler.shared.library.get(name)
  const notCallable = whyNotCallable(compiler, name, text)
  if (notCallable !== undefined) complain(compiler, node.range, notCallable)
  if (text === undefined || notCallable !== undefined) return undefined
  const yaml = readCached(text)
  if (!yaml.ok) return complainBroken(compiler, name, node, yaml.problems)
  if (quorumIn(yaml.value.root) === 'lost' && compiler.quorum === 'kept') {
    const message = `"${name}" recovers from lost quorum, so only another recovery runbook can call it.`
    const hint = 'Add "quorum: lost" at the top of this runbook.'
    return complain(compiler, node.range, { code: 'CALL', message, hint })
  }
  if (text.builtIn && childOf(yaml.value.root, 'internal'))
    warnOfInternal(compiler, node.range, `Part "${name}"`)
  // A part inherits `onFailure` and `quorum` from its caller. A runbook compiles the same way for every caller.
  const { onFailure: _ofCall, ...forRunbook } = block
  const place: CallPlace = isPartFile(yaml.value.root)
    ? { ...block, quorum: compiler.quorum }
    : { ...forRunbook, quorum: quorumIn(yaml.value.root) }
  const compiled = compiledBefore(compiler, name, place) ?? compileAlone(compiler, name, yaml.value, place)
  if (!compiled.ok) return complainBroken(compiler, name, node, compiled.problems)
  const { callee, pinned, calls, templateLength } = compiled.value
  countTemplates(compiler, node, templateLength)
  for (const [action, spec] of pinned) compiler.pinned.set(action, spec)
  for (const call of [name, ...calls]) compiler.calls.add(call)
  const prefixed = (step: Step): Step => ({ ...mapInner(step, prefixed), key: `${block.prefix}${step.key}` })
  return { ...callee, steps: callee.steps.map(prefixed) }
}

type CallPlace = BlockContext & Pick<Compiler, 'quorum'>

/** Returns the cache key for a called runbook. The compiled runbook depends only on its name and these fields. */
const cacheKey = (name: string, { inUndo, ignoreUndo, within, onFailure, quorum }: CallPlace): string =>
  JSON.stringify([name, inUndo, ignoreUndo, within, onFailure, quorum])

/** Returns the cached result for a called runbook, unless this call would exceed a limit or create a cycle. */
function compiledBefore(
  { path, shared }: Compiler,
  name: string,
  block: CallPlace,
): Checked<CompiledCallee> | undefined {
  const known = shared.callees.get(cacheKey(name, block))
  if (known === undefined) return undefined
  const { calls, steps, warnings } = known
  const isDeep = path.length + 1 + calls.size > maxCallDepth || shared.calledSteps + steps > maxCalledSteps
  if (isDeep || path.some((caller) => calls.has(caller))) return undefined
  shared.calledSteps += steps
  shared.warnings.push(...warnings)
  return { ok: true, value: known }
}

function compileAlone(
  { path, shared }: Compiler,
  name: string,
  { source, root }: YamlFile,
  block: CallPlace,
): Checked<CompiledCallee> {
  const { calledSteps, warnings } = shared
  const earlier = warnings.length
  warnings.push(...rewrittenValues({ source, root }))
  const called = new Compiler(
    source,
    shared,
    [...path, name],
    block.quorum,
    shared.library.get(name)?.templates,
  )
  const parts = compileParts(called, root, { ...block, prefix: '' })
  if (parts === undefined || called.problems.length > 0) return { ok: false, problems: called.problems }
  const value: CompiledCallee = {
    callee: parts,
    pinned: called.pinned,
    calls: called.calls,
    templateLength: called.templateLength,
    warnings: warnings.slice(earlier),
    steps: shared.calledSteps - calledSteps,
  }
  shared.callees.set(cacheKey(name, block), value)
  return { ok: true, value }
}

/** Caches a library's valid expressions and called runbooks. They compile the same way for every caller. */
const compiledWith = cached<Catalogue, (library: Library) => Pick<Shared, 'checked' | 'callees'>>(() =>
  cached(() => ({ checked: new WeakMap(), callees: new Map() })),
)

/** Parses a runbook only once, even if many others call it. */
const readCached = cached(({ file, text }: RunbookText) => readYaml(file, text))

function complainBroken(
  compiler: Compiler,
  name: string,
  node: YamlNode,
  problems: readonly Problem[],
): undefined {
  compiler.problems.push(...problems)
  complain(compiler, node.range, { code: 'CALLED_BROKEN', message: `Runbook "${name}" has errors.` })
}

const maxCallDepth = 8
const maxCalledSteps = 2000

function whyNotCallable(
  { path, shared }: Compiler,
  name: string,
  text: RunbookText | undefined,
): ProblemDetails | undefined {
  const code = 'CALL'
  if (path.includes(name)) {
    const circle = [...path.slice(path.indexOf(name)), name]
    return { code, message: `A runbook cannot call itself: ${circle.join(' → ')}.` }
  }
  if (text === undefined) {
    const hint = suggest(name, shared.library.keys())
    return { code: 'UNKNOWN_RUNBOOK', message: `Unknown runbook "${name}".`, hint }
  }
  if (text.also !== undefined)
    return { code, message: `Two files define a runbook named "${name}": ${text.file} and ${text.also}.` }
  if (path.length > maxCallDepth)
    return {
      code,
      message: `Calls can be nested at most ${maxCallDepth} levels deep: ${[...path, name].join(' → ')}.`,
    }
  if (shared.calledSteps > maxCalledSteps)
    return { code, message: `Called runbooks can have at most ${maxCalledSteps} steps in total.` }
  return undefined
}
