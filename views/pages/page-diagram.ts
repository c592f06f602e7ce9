import { plainOf, shownInside, titleOf } from './page-text.ts'
import type { Program, Step } from '../../dsl/program/program.ts'
import { oneLine } from '../../dsl/util/text.ts'

/** Renders a runbook as a Mermaid flowchart, with a node for each step and boxes for groups and loops. */
export function diagramOf({ steps, actions }: Program): string {
  const chart = new Chart(actions)
  const last = chart.add(steps, ['begin'])
  const lines = ['begin([start])', ...chart.lines, ...edges(last, 'done'), 'done([done])']
  return ['flowchart TD', ...indented(lines)].join('\n')
}

class Chart {
  readonly lines: string[] = []
  readonly #actions: Program['actions']
  #count = 0

  constructor(actions: Program['actions']) {
    this.#actions = actions
  }

  /** Adds steps after the nodes in `before`. Returns the nodes from which the flow continues. */
  add(steps: readonly Step[], before: readonly string[]): readonly string[] {
    return steps.reduce((from, step) => this.#addStep(step, from), before)
  }

  #addStep(step: Step, before: readonly string[]): readonly string[] {
    const id = `s${++this.#count}`
    const label = text(titleOf(step, this.#actions, plainOf))
    const inner = shownInside(step)
    if (inner.length === 0) {
      const [open, close] = this.#shapeOf(step)
      this.lines.push(`${id}${open}"${label}${step.undo === undefined ? '' : ' ↩'}"${close}`)
    } else this.#addBox(id, label, step.kind === 'parallel' ? inner.map((branch) => [branch]) : [inner])
    this.lines.push(...edges(before, id, step.if?.source))
    if (step.kind === 'end') return step.if === undefined ? [] : before
    const ended = this.#addAround(step, id)
    const after = step.if === undefined ? ended : [...ended, ...before]
    if (step.noReturn === undefined) return after
    this.lines.push(`${id}x{{"point of no return"}}`, ...edges(after, `${id}x`))
    return [`${id}x`]
  }

  /** Adds `rescue` next to the step and `always` after it. */
  #addAround({ rescue, always }: Step, id: string): readonly string[] {
    if (rescue) {
      this.#addBox(`${id}r`, 'rescue', [rescue])
      this.lines.push(`${id} -.->|"if it fails"| ${id}r`)
    }
    const ended = rescue ? [id, `${id}r`] : [id]
    if (!always) return ended
    this.#addBox(`${id}a`, 'always', [always])
    this.lines.push(...edges(ended, `${id}a`))
    return [`${id}a`]
  }

  /** Adds a box containing lists of steps. Steps in different lists are not connected. */
  #addBox(id: string, label: string, lists: readonly (readonly Step[])[]): void {
    this.lines.push(`subgraph ${id}["${label}"]`, 'direction TB')
    for (const steps of lists) this.add(steps, [])
    this.lines.push('end')
  }

  #shapeOf(step: Step): readonly [string, string] {
    switch (step.kind) {
      case 'uses': {
        const effect = this.#actions[step.uses]?.effect
        return effect === 'read' ? ['[', ']'] : effect === 'change' ? ['(', ')'] : ['[[', ']]']
      }
      case 'gate':
      case 'assert':
        return ['{', '}']
      case 'approve':
      case 'ask':
        return ['[/', '/]']
      case 'end':
      case 'wait':
      case 'notify':
        return ['([', '])']
      case 'manual':
        return ['[\\', '/]']
      case 'call':
        return ['[[', ']]']
      case 'set':
      case 'forEach':
      case 'parallel':
      case 'steps':
        return ['[', ']']
    }
  }
}

function edges(from: readonly string[], to: string, condition?: string): readonly string[] {
  const label = condition === undefined ? '' : `|"if ${text(condition)}"|`
  return [...new Set(from)].map((node) => `${node} -->${label} ${to}`)
}

/** Indents the contents of boxes. */
function indented(lines: readonly string[]): readonly string[] {
  let depth = 1
  return lines.map((line) => {
    if (line === 'end') depth--
    const text = '  '.repeat(depth) + line
    if (line.startsWith('subgraph ')) depth++
    return text
  })
}

const maxLabelLength = 64

/** Shortens and escapes a label for use in quotes. */
function text(label: string): string {
  return oneLine(label, maxLabelLength).replace(/["#<>`&]/g, (character) => `#${character.charCodeAt(0)};`)
}
