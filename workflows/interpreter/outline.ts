import type { Step } from '../../dsl/program/program.ts'
import { foreseenCallee } from './callee.ts'
import { contextOf, type Iteration, type StepContext } from './step-context.ts'
import type { StepView } from '../contract/ports.ts'

export type Summarise = (step: Step, context: StepContext) => string

interface Node {
  view: StepView
  children: readonly Node[]
}

/**
 * All steps of a run as people see them, in the order of the runbook. Steps that have not run yet are included.
 * Iterations replace the steps of a loop once its items are known. Undo steps are listed below the step they undo.
 */
export class Outline {
  readonly #nodes = new Map<string, Node>()
  readonly #top: readonly Node[]
  readonly #summarise: Summarise

  constructor(steps: readonly Step[], root: StepContext, summarise: Summarise) {
    this.#summarise = summarise
    this.#top = this.#nodesOf(steps, root, 0)
  }

  mark(path: string, change: Partial<Omit<StepView, 'step' | 'depth'>>): void {
    const node = this.#nodes.get(path)
    if (node) node.view = { ...node.view, ...change }
  }

  summary(path: string): string {
    return this.#nodes.get(path)?.view.summary ?? path
  }

  setIterations(path: string, bodies: readonly Iteration[], steps: readonly Step[]): void {
    const node = this.#nodes.get(path)
    if (!node) return
    const depth = node.view.depth + 1
    node.children = bodies.map((body) => {
      const header = this.#node(body.path, body.label, depth)
      header.children = this.#nodesOf(steps, body, depth + 1)
      return header
    })
  }

  /** Summarises the steps of a called runbook again, now that its inputs are known. */
  setCallee(path: string, callee: StepContext, steps: readonly Step[]): void {
    const node = this.#nodes.get(path)
    if (node) node.children = this.#nodesOf(steps, callee, node.view.depth + 1)
  }

  addSteps(path: string, steps: readonly Step[], parent: StepContext): void {
    const node = this.#nodes.get(path)
    if (node) node.children = [...node.children, ...this.#nodesOf(steps, parent, node.view.depth + 1)]
  }

  /** Adds steps below a step, under a line with its own label. */
  addPart(path: string, label: string, steps: readonly Step[], part: StepContext): void {
    const node = this.#nodes.get(path)
    if (!node || node.children.some(({ view }) => view.step === part.path)) return
    const header = this.#node(part.path, label, node.view.depth + 1)
    header.view = { ...header.view, status: 'running' }
    header.children = this.#nodesOf(steps, part, node.view.depth + 2)
    node.children = [...node.children, header]
  }

  removeSteps(path: string, steps: readonly Step[], parent: StepContext): void {
    const node = this.#nodes.get(path)
    if (!node) return
    const removed = new Set(steps.map((step) => contextOf(step, parent).path))
    node.children = node.children.filter((child) => !removed.has(child.view.step))
  }

  views(): readonly StepView[] {
    return this.#top.flatMap(flat)
  }

  #nodesOf(steps: readonly Step[], parent: StepContext, depth: number): readonly Node[] {
    return steps.map((step) => {
      const context = contextOf(step, parent)
      const node = this.#node(context.path, this.#summarise(step, context), depth)
      if (step.name === undefined && (['steps', 'parallel', 'set'].includes(step.kind) || 'part' in step))
        node.view = { ...node.view, unnamed: true }
      const body = step.kind === 'call' ? foreseenCallee(step, context) : context
      if ('steps' in step) node.children = this.#nodesOf(step.steps, body, depth + 1)
      return node
    })
  }

  #node(path: string, summary: string, depth: number): Node {
    const node: Node = { view: { step: path, summary, status: 'pending', depth }, children: [] }
    this.#nodes.set(path, node)
    return node
  }
}

const flat = (node: Node): readonly StepView[] => [node.view, ...node.children.flatMap(flat)]
