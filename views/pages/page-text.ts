import { asText } from '../../dsl/expression/expression.ts'
import { mapValues, type Json } from '../../dsl/util/json.ts'
import type { Expression, PinnedAction, Program, Step, Template } from '../../dsl/program/program.ts'

/** Formats parts of a runbook for its page. */

/** Renders a template with expression names in italics: `*member*: stop etcd on *from*`. */
export function proseOf(template: Template): string {
  return piecesOf(template)
    .map((piece, at, all) => {
      if (typeof piece === 'string') return escapedText(piece)
      // Markdown cannot separate two adjacent italic spans without a space.
      return `${typeof all[at - 1] === 'object' ? ' ' : ''}*${escapedText(shortName(piece))}*`
    })
    .join('')
    .trim()
}

/** Renders a template as plain text, with expression names in angle quotes: `‹member›: stop etcd`. */
export function plainOf(template: Template): string {
  return piecesOf(template)
    .map((piece) => (typeof piece === 'string' ? piece : `‹${shortName(piece)}›`))
    .join('')
}

/** Formats the source of a template as code. */
export function templateCode(template: Template): string {
  if (template.kind === 'expression') return expressionCode(template.expression)
  if (template.kind !== 'text') return inlineCode(asText(writtenOf(template)))
  return inlineCode(piecesOf(template).map(written).join(''))
}

export const expressionCode = ({ source }: Expression): string => inlineCode(source)

/** Formats a string as inline code. */
export function inlineCode(text: string): string {
  const line = text.replace(/\s+/g, ' ').trim() || '""'
  const longest = Math.max(0, ...[...line.matchAll(/`+/g)].map(([ticks]) => ticks.length))
  const fence = '`'.repeat(longest + 1)
  return longest === 0 ? `\`${line}\`` : `${fence} ${line} ${fence}`
}

const escapedText = (text: string): string => text.replace(/[\\`*_[\]<>|]/g, '\\$&').replace(/\s+/g, ' ')

/** Escapes Markdown for use in a table cell. */
export const cell = (text: string): string => text.replaceAll('|', '\\|').replace(/\s+/g, ' ').trim()

/** Returns the title of a step, using the `of` function to format templates. */
export function stepTitle(
  step: Step,
  actions: Program['actions'],
  of: (template: Template) => string,
): string {
  if (step.name !== undefined) return of(step.name)
  const text = (value: string) => of({ kind: 'literal', value })
  switch (step.kind) {
    case 'uses':
      return actionTitle(actions[step.uses], step.uses, step.with, of)
    case 'gate':
      return actionTitle(actions[step.gate], step.gate, step.with, of)
    case 'call':
      return text(step.title)
    case 'assert':
      return text('check')
    case 'approve':
      return text('approval')
    case 'ask':
      return text('question')
    case 'notify':
      return text('notify')
    case 'wait':
      return text('wait')
    case 'manual':
      return text('manual')
    case 'set':
      return text(`set ${Object.keys(step.set).join(', ')}`)
    case 'forEach':
      if (step.until) return text(`repeat up to ${step.forEach.source.split(',').length} times`)
      if (step.batch) return `${text(`for each ${step.as.slice(1)}, in batches of`)} ${of(step.batch)}`
      return text(`for each ${step.as}`)
    case 'end':
      return `end: ${of(step.message)}`
    case 'parallel':
      return text(step.id ?? 'in parallel')
    case 'steps':
      return text(step.id ?? 'steps')
  }
}

function actionTitle(
  action: PinnedAction | undefined,
  name: string,
  inputs: Readonly<Record<string, Template>>,
  of: (template: Template) => string,
): string {
  const title = of({ kind: 'literal', value: action?.title ?? name })
  const subject = action?.subject
    .flatMap((field) => inputs[field] ?? [])
    .map((template) => of(template))
    .find((text) => text !== '')
  return subject === undefined ? title : `${subject}: ${title}`
}

function piecesOf(template: Template): readonly (string | Expression)[] {
  if (template.kind === 'text') return template.parts
  return template.kind === 'expression' ? [template.expression] : [asText(writtenOf(template))]
}

function writtenOf(template: Template): Json {
  switch (template.kind) {
    case 'literal':
      return template.value
    case 'expression':
      return written(template.expression)
    case 'text':
      return template.parts.map(written).join('')
    case 'file':
      return `\${{ template('${template.path}') }}`
    case 'list':
      return template.items.map(writtenOf)
    case 'map':
      return mapValues(template.entries, writtenOf)
  }
}

const written = (piece: string | Expression): string =>
  typeof piece === 'string' ? piece : `\${{ ${piece.source} }}`

/** Returns the name of the value if the expression is a plain path, otherwise `…`. */
function shortName({ source }: Expression): string {
  const [, root, rest] = /^(inputs|vars|steps|[a-z]\w*)\.?([\w.]*)$/i.exec(source.trim()) ?? []
  if (root === undefined || rest === undefined) return '…'
  if (rest === '') return root
  return root === 'inputs' || root === 'vars' || root === 'steps' ? rest : `${root}.${rest}`
}

/** Returns the nested steps that a page shows. A called runbook has its own page. */
export const shownInside = (step: Step): readonly Step[] =>
  'steps' in step && (step.kind !== 'call' || step.part) ? step.steps : []
