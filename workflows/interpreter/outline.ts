import type { Program, Step } from '../../dsl/program/program.ts'
import { isPlainGroup } from '../../dsl/program/shown-steps.ts'
import { foreseenCallee } from './callee.ts'
import { LoopLines, type OutlineLine } from './loop-lines.ts'
import { contextOf, type Iteration, type StepContext } from './step-context.ts'
import type { HookLines, StepStatus, StepView } from '../contract/ports.ts'
import { summaryOf } from './summary.ts'
import type { PendingStep } from './upcoming.ts'

interface Node extends OutlineLine {
  readonly place: Place | undefined
  /** Set if the line is a step. */
  source?: PendingStep
}

/** The loop iteration that a line belongs to. For nested loops, `outer` is the enclosing iteration. */
interface Place {
  readonly loop: LoopLines
  readonly index: number
  readonly outer: Place | undefined
}

/** Loops are displayed collapsed once a run has more lines than this. */
const mostUnfolded = 1000
/** Collapsing a loop with this many items or fewer would not shorten it. */
const fewItems = 8

/**
 * The user-facing list of a run's steps in runbook order, including steps that have not run yet.
 * Iterations replace the steps of a loop once its items are known. Undo steps are listed below the step they undo.
 */
export class Outline {
  readonly #nodes = new Map<string, Node>()
  readonly #top: readonly Node[]
  readonly #actions: Program['actions']
  /** The lines of hooks, by their side and anchor, and then by their path. */
  readonly #inserted = new Map<string, Map<string, readonly StepView[]>>()

  constructor({ steps, actions }: Program, root: StepContext) {
    this.#actions = actions
    this.#top = this.#nodesOf(steps, root, 0, undefined)
  }

  mark(path: string, change: Partial<Omit<StepView, 'step' | 'depth'>>): void {
    const node = this.#nodes.get(path)
    if (!node) return
    node.view = { ...node.view, ...change }
    for (let place = node.place; place; place = place.outer) place.loop.touch(place.index)
  }

  summary(path: string): string {
    return this.#nodes.get(path)?.view.summary ?? path
  }

  setIterations(path: string, bodies: readonly Iteration[], steps: readonly Step[]): void {
    const node = this.#nodes.get(path)
    if (!node) return
    const depth = node.view.depth + 1
    const loop = new LoopLines(path)
    for (const [index, body] of bodies.entries()) {
      const header = this.#node(body.path, body.label, depth, { loop, index, outer: node.place }, 'item')
      header.children = this.#nodesOf(steps, body, depth + 1, header.place)
      loop.iterations.push(header)
    }
    node.loop = loop
    node.children = []
  }

  /** Summarises the steps of a called runbook again, now that its inputs are known. */
  setCallee(path: string, callee: StepContext, steps: readonly Step[]): void {
    const node = this.#nodes.get(path)
    if (node) node.children = this.#nodesOf(steps, callee, node.view.depth + 1, node.place)
  }

  /** Adds steps below a step. Returns a function that removes them and restores the step's status. */
  addSteps(path: string, steps: readonly Step[], parent: StepContext): () => void {
    const node = this.#nodes.get(path)
    if (!node) return () => undefined
    const { children, view } = node
    node.children = [...children, ...this.#nodesOf(steps, parent, view.depth + 1, node.place)]
    return () => {
      node.children = children
      this.mark(path, { status: view.status })
    }
  }

  /** Adds steps below a step, under a labeled header line. */
  addPart(path: string, label: string, steps: readonly Step[], part: StepContext): void {
    const node = this.#nodes.get(path)
    if (!node || node.children.some(({ view }) => view.step === part.path)) return
    const header = this.#node(part.path, label, node.view.depth + 1, node.place, 'flow')
    header.view = { ...header.view, status: 'running' }
    header.children = this.#nodesOf(steps, part, node.view.depth + 2, node.place)
    node.children = [...node.children, header]
  }

  /** Adds or replaces the lines of a hook. */
  insert(path: string, { side, anchor, views }: HookLines): void {
    const place = `${side} ${anchor}`
    this.#inserted.set(place, (this.#inserted.get(place) ?? new Map()).set(path, views))
  }

  /**
   * Clears running and waiting statuses at the end of a run. An unfinished group is marked failed if any of its steps
   * failed.
   */
  end(endedMs: number): void {
    const end = (line: OutlineLine): StepStatus => {
      const { step, status } = line.view
      const inner = [...(line.loop?.iterations ?? []), ...line.children].map(end)
      if (status === 'waiting' || status === 'asking' || (status === 'running' && inner.includes('failed')))
        this.mark(step, { status: 'failed', endedMs })
      else if (status === 'running') this.mark(step, { status: 'pending', note: 'not finished', endedMs })
      return line.view.status
    }
    this.#top.forEach(end)
  }

  /** Returns the outermost steps that have not started, in order, and the action that is waiting for an approval. */
  *pending(lines: readonly OutlineLine[] = this.#top): Generator<PendingStep> {
    for (const { view, loop, children } of lines) {
      const { source } = this.#nodes.get(view.step) ?? {}
      if (source && (view.status === 'pending' || view.status === 'asking')) yield source
      else if (view.status === 'pending' || view.status === 'running')
        yield* this.pending([...(loop?.iterations ?? []), ...children])
    }
  }

  get isLong(): boolean {
    return this.#nodes.size > mostUnfolded
  }

  /** Returns all lines. With `folded`, long loops include only the currently relevant iterations. */
  views(folded = false): readonly StepView[] {
    const views: StepView[] = []
    const addHooks = (side: HookLines['side'], { step, depth }: Pick<StepView, 'step' | 'depth'>): void => {
      if (this.#inserted.size === 0) return
      for (const lines of this.#inserted.get(`${side} ${step}`)?.values() ?? [])
        views.push(...lines.map((line) => ({ ...line, depth: line.depth + depth })))
    }
    const add = ({ view, loop, children }: OutlineLine): void => {
      addHooks('before', view)
      views.push(view)
      if (loop) (folded && loop.iterations.length > fewItems ? loop.folded() : loop.iterations).forEach(add)
      children.forEach(add)
      addHooks('after', view)
    }
    this.#top.forEach(add)
    addHooks('after', { step: '', depth: 0 })
    return views
  }

  #nodesOf(
    steps: readonly Step[],
    parent: StepContext,
    depth: number,
    place: Place | undefined,
  ): readonly Node[] {
    return steps.map((step) => {
      const context = contextOf(step, parent)
      const summary = summaryOf(step, this.#actions, context.scope.values())
      const node = this.#node(context.path, summary, depth, place, roleOf(step, this.#actions))
      node.source = { step, context }
      if (step.if !== undefined || step.kind === 'forEach') node.view = { ...node.view, isConditional: true }
      if (step.name === undefined && (['parallel', 'set'].includes(step.kind) || isPlainGroup(step)))
        node.view = { ...node.view, unnamed: true }
      const body = step.kind === 'call' ? foreseenCallee(step, context) : context
      if ('steps' in step) node.children = this.#nodesOf(step.steps, body, depth + 1, place)
      return node
    })
  }

  #node(
    path: string,
    summary: string,
    depth: number,
    place: Place | undefined,
    role: StepView['role'],
  ): Node {
    const view: StepView = { step: path, summary, status: 'pending', depth, ...(role && { role }) }
    const node: Node = { view, children: [], place }
    this.#nodes.set(path, node)
    return node
  }
}

function roleOf(step: Step, actions: Program['actions']): StepView['role'] {
  if (step.kind === 'uses') return actions[step.uses]?.effect === 'read' ? 'check' : undefined
  if (['approve', 'ask', 'manual'].includes(step.kind)) return undefined
  // Its title is then its message, which may have no other way to reach anybody.
  if (step.kind === 'notify' && step.name === undefined) return undefined
  if (step.kind === 'set' || step.kind === 'end') return 'flow'
  if (!('steps' in step)) return 'check'
  // Step IDs cannot contain a dash, so only the compiler generates this key.
  if (/(^|\/)phase-\d+$/.test(step.key)) return 'phase'
  return step.name === undefined ? 'flow' : 'group'
}
