import { compileAnswer } from './compile-answer.ts'
import { compileConsequences } from './compile-consequences.ts'
import { compileTemplate, templateIn } from './compile-template.ts'
import { compileDuration } from './compile-wait.ts'
import { complain } from './compiler.ts'
import { compileCondition } from './compile-expression.ts'
import { harmKinds } from '../program/harm.ts'
import type { Expression, Question, Step, Template } from '../program/program.ts'
import type { StepSource } from './runbook-schema.ts'
import { rejectKey, withOutputs, type StepBody, type CompileContext } from './step-site.ts'
import { objectType, text, typeOfInput } from '../expression/types.ts'
import { childOf, type YamlNode } from '../yaml/yaml-node.ts'
import { defined } from '../util/json.ts'

/** Compiles the steps that prompt a user: `approve`, `manual` and `ask`. */

/** The output fields shared by these steps. */
const author = { by: text, comment: text, at: text }
const answer = objectType('answer', author)

export function approveBody(context: CompileContext, source: StepSource['approve']): StepBody {
  const { scope, node, block } = context
  if (block.inUndo) {
    const message =
      'Steps inside "undo" cannot ask for approval: the decision to roll back has already been made.'
    rejectKey(context, 'approve', { code: 'STEP_KEY', message })
  }
  const { people, notRequester, early } = source.approve
  const map = childOf(node, 'approve')
  const question = compileQuestion(context, map, source.approve)
  const covers = compileCovers(context, childOf(map, 'covers'))
  const consequences = compileConsequences(context, childOf(map, 'consequences'))
  const required = childOf(map, 'whenRequired')
  checkKeys(context, map)
  const fields = question && {
    kind: 'approve' as const,
    ...question,
    ...(people > 1 ? { people } : {}),
    ...(notRequester ? { notRequester: true as const } : {}),
    ...(early && { early }),
    ...defined({
      covers,
      consequences,
      whenRequired: required && compileField(context, 'whenRequired', required),
    }),
  }
  return { fields, scope: withOutputs(scope, source.id, answer), changes: false }
}

/** Checks the combination of an `approve` step's keys. */
function checkKeys({ compiler }: CompileContext, map: YamlNode | undefined): void {
  const [consequences, brief, required] = ['consequences', 'brief', 'whenRequired'].map((key) =>
    childOf(map, key),
  )
  if (map && !consequences && !childOf(map, 'message'))
    complain(compiler, map.range, {
      code: 'MISSING',
      message: '"approve" needs "consequences" or a "message".',
    })
  if (consequences && brief)
    complain(compiler, brief.range, {
      code: 'WRONG_VALUE',
      message: 'With "consequences", put "brief" on each consequence instead.',
    })
  if (required && !childOf(map, 'covers'))
    complain(compiler, required.range, {
      code: 'MISSING',
      message: '"whenRequired" needs "covers", or the run would have to ask again.',
    })
}

function compileCovers(context: CompileContext, node: YamlNode | undefined): Template | undefined {
  if (node?.kind !== 'map') return undefined
  const entries = node.entries.map(
    ({ key, value }) => [key === 'harm' ? 'kind' : key, compileField(context, key, value)] as const,
  )
  return { kind: 'map', entries: Object.fromEntries(entries) }
}

/** Compiles `whenRequired` or a field of `covers`. */
function compileField(context: CompileContext, key: string, node: YamlNode): Template {
  const { template, type } = compileTemplate(context, node)
  const isHarm = key === 'harm' || key === 'whenRequired'
  const wanted = isHarm || key === 'source' ? 'string' : 'int'
  const isWrongKind =
    isHarm && template.kind === 'literal' && !harmKinds.some((one) => one === template.value)
  if (isWrongKind || (type.kind !== wanted && type.kind !== 'dyn')) {
    const rule = isHarm ? `one of ${harmKinds.join(', ')}` : wanted === 'int' ? 'an integer' : 'a string'
    complain(context.compiler, node.range, { code: 'WRONG_VALUE', message: `"${key}" must be ${rule}.` })
  }
  return template
}

/**
 * Merges `inAdvance` into the condition of an `approve` step, so that all code that reads conditions accounts for it.
 */
export function withAdvance(context: CompileContext, step: Step): Step {
  const node = childOf(childOf(context.node, 'approve'), 'inAdvance')
  const advance = node && compileCondition(context, node)
  if (step.kind !== 'approve' || advance === undefined) return step
  const own = step.if
  const doubles = [...(own?.doubles ?? []), ...(advance.doubles ?? [])]
  const condition: Expression = {
    source: `${own ? `(${own.source}) && ` : ''}!(${advance.source})`,
    at: advance.at,
    roots: [...new Set([...(own?.roots ?? []), ...advance.roots])],
    ...(doubles.length > 0 && { doubles }),
  }
  return { ...step, if: condition, inAdvance: own ? { if: own } : {} }
}

export function manualBody(context: CompileContext, source: StepSource['manual']): StepBody {
  const { scope, node } = context
  const map = childOf(node, 'manual')
  const question = compileQuestion(context, map, source.manual)
  const fields = question && {
    kind: 'manual' as const,
    ...question,
    ...defined({ confirm: templateIn(context, map, 'confirm') }),
  }
  return { fields, scope: withOutputs(scope, source.id, answer), changes: true }
}

export function askBody(context: CompileContext, source: StepSource['ask']): StepBody {
  const { scope, node, block } = context
  if (block.inUndo) {
    const message = 'Steps inside "undo" cannot ask for a value.'
    rejectKey(context, 'ask', { code: 'STEP_KEY', message, hint: 'Ask before the step that has the "undo".' })
  }
  const map = childOf(node, 'ask')
  const question = compileQuestion(context, map, source.ask)
  if (map?.kind !== 'map' || question === undefined) return { fields: undefined, scope, changes: false }
  const allowed = compileAnswer(context, map, source.ask)
  const outputs = objectType(`${source.id ?? 'ask'}.answered`, {
    answer: typeOfInput(allowed.answer),
    ...author,
  })
  return {
    fields: { kind: 'ask', ...question, ...allowed },
    scope: withOutputs(scope, source.id, outputs),
    changes: false,
  }
}

function compileQuestion(
  context: CompileContext,
  map: YamlNode | undefined,
  { by }: { readonly by?: string | string[] | undefined },
): Question | undefined {
  const message = childOf(map, 'message')
  if (message === undefined && childOf(map, 'consequences') === undefined) return undefined
  const expiresMs = compilePause(context, map, 'expires')
  const remindMs = compilePause(context, map, 'remind')
  if (map && literalMs(remindMs) >= literalMs(expiresMs))
    complain(context.compiler, (childOf(map, 'remind') ?? map).range, {
      code: 'WRONG_VALUE',
      message: '"remind" must be shorter than "expires", or no reminder will ever be sent.',
    })
  const roles = typeof by === 'string' ? [by] : by
  return {
    message: message ? compileTemplate(context, message).template : { kind: 'literal', value: '' },
    ...defined({ brief: templateIn(context, map, 'brief'), by: roles, expiresMs, remindMs }),
  }
}

const literalMs = (template: Template | undefined): number =>
  template?.kind === 'literal' ? Number(template.value) : NaN

function compilePause(context: CompileContext, map: YamlNode | undefined, key: string): Template | undefined {
  const node = childOf(map, key)
  const pause = compileDuration(context, node, key)
  if (node !== undefined && literalMs(pause) < 1000)
    complain(context.compiler, node.range, { code: 'WRONG_VALUE', message: `"${key}" must be at least 1s.` })
  return pause
}
