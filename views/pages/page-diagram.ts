import { plainOf, shownInside, stepTitle } from './page-text.ts'
import type { Program, Step } from '../../dsl/program/program.ts'
import { oneLine } from '../../dsl/util/text.ts'

/** Renders a runbook as a Mermaid flowchart, with a node for each step and boxes for groups and loops. */
export function diagramOf({ steps, actions }: Program): string {
  const lines: string[] = []
  let count = 0

  /** Adds steps after the nodes in `before`. Returns the nodes from which the flow continues. */
  const add = (list: readonly Step[], before: readonly string[]): readonly string[] =>
    list.reduce((from, step) => addStep(step, from), before)

  function addStep(step: Step, before: readonly string[]): readonly string[] {
    const id = `s${++count}`
    const label = text(stepTitle(step, actions, plainOf))
    const inner = shownInside(step)
    if (inner.length === 0) {
      const [open, close] =
        shapes[step.kind === 'uses' ? (actions[step.uses]?.effect ?? 'disrupt') : step.kind]
      lines.push(`${id}${open}"${label}${step.undo === undefined ? '' : ' ↩'}"${close}`)
    } else addBox(id, label, step.kind === 'parallel' ? inner.map((branch) => [branch]) : [inner])
    lines.push(...edges(before, id, step.if?.source))
    if (step.kind === 'end') return step.if === undefined ? [] : before
    const ended = addAround(step, id)
    const after = step.if === undefined ? ended : [...ended, ...before]
    if (step.noReturn === undefined) return after
    lines.push(`${id}x{{"point of no return"}}`, ...edges(after, `${id}x`))
    return [`${id}x`]
  }

  /** Adds `rescue` next to the step and `always` after it. */
  function addAround({ rescue, always }: Step, id: string): readonly string[] {
    if (rescue) {
      addBox(`${id}r`, 'rescue', [rescue])
      lines.push(`${id} -.->|"if it fails"| ${id}r`)
    }
    const ended = rescue ? [id, `${id}r`] : [id]
    if (!always) return ended
    addBox(`${id}a`, 'always', [always])
    lines.push(...edges(ended, `${id}a`))
    return [`${id}a`]
  }

  /** Adds a box containing lists of steps. Steps in different lists are not connected. */
  function addBox(id: string, label: string, lists: readonly (readonly Step[])[]): void {
    lines.push(`subgraph ${id}["${label}"]`, 'direction TB')
    for (const list of lists) add(list, [])
    lines.push('end')
  }

  const last = add(steps, ['begin'])
  const chart = ['begin([start])', ...lines, ...edges(last, 'done'), 'done([done])']
  return ['flowchart TD', ...indented(chart)].join('\n')
}

/** The brackets that give a node its shape, by the effect of its action or else by the kind of step. */
const shapes = {
  read: ['[', ']'],
  change: ['(', ')'],
  disrupt: ['[[', ']]'],
  destroy: ['[[', ']]'],
  gate: ['{', '}'],
  assert: ['{', '}'],
  approve: ['[/', '/]'],
  ask: ['[/', '/]'],
  end: ['([', '])'],
  wait: ['([', '])'],
  notify: ['([', '])'],
  manual: ['[\\', '/]'],
  call: ['[[', ']]'],
  set: ['[', ']'],
  forEach: ['[', ']'],
  parallel: ['[', ']'],
  steps: ['[', ']'],
} as const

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
