import { compileAnswer } from './compile-answer.ts'
import { compileTemplate } from './compile-template.ts'
import { compileDuration } from './compile-wait.ts'
import { complain } from './compiler.ts'
import type { Question, Template } from '../program/program.ts'
import type { StepSource } from './runbook-schema.ts'
import { rejectKey, withOutputs, type StepBody, type CompileContext } from './step-site.ts'
import { objectType, text, typeOfInput } from '../expression/types.ts'
import { childOf, type YamlNode } from '../yaml/yaml-node.ts'

/** Compiles the steps that ask a person: `approve`, `manual` and `ask`. */

/** The type of their outputs. */
const author = { by: text, comment: text, at: text }
const answer = objectType('answer', author)

export function approveBody(context: CompileContext, source: StepSource['approve']): StepBody {
  const { scope, node, block } = context
  if (block.inUndo) {
    const message = 'Steps inside "undo" cannot ask for approval: the decision to roll back has been made.'
    rejectKey(context, 'approve', { code: 'STEP_KEY', message })
  }
  const { people, notRequester } = source.approve
  const question = compileQuestion(context, childOf(node, 'approve'), source.approve)
  const fields = question && {
    kind: 'approve' as const,
    ...question,
    ...(people > 1 ? { people } : {}),
    ...(notRequester ? { notRequester: true as const } : {}),
  }
  return { fields, scope: withOutputs(scope, source.id, answer), changes: false }
}

export function manualBody(context: CompileContext, source: StepSource['manual']): StepBody {
  const { scope, node } = context
  const map = childOf(node, 'manual')
  const question = compileQuestion(context, map, source.manual)
  const confirm = childOf(map, 'confirm')
  const fields = question && {
    kind: 'manual' as const,
    ...question,
    ...(confirm !== undefined && { confirm: compileTemplate(context, confirm).template }),
  }
  return { fields, scope: withOutputs(scope, source.id, answer), changes: true }
}

export function askBody(context: CompileContext, source: StepSource['ask']): StepBody {
  const { scope, node, block } = context
  if (block.inUndo) {
    const message = 'Steps inside "undo" cannot ask for a value.'
    rejectKey(context, 'ask', { code: 'STEP_KEY', message, hint: 'Ask before the step that is undone.' })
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
  if (message === undefined) return undefined
  const expiresMs = compilePause(context, map, 'expires')
  const remindMs = compilePause(context, map, 'remind')
  if (map && literalMs(remindMs) >= literalMs(expiresMs))
    complain(context.compiler, (childOf(map, 'remind') ?? map).range, {
      code: 'WRONG_VALUE',
      message: '"remind" must be shorter than "expires", or nobody is ever reminded.',
    })
  return {
    message: compileTemplate(context, message).template,
    ...(by !== undefined && { by: [by].flat() }),
    ...(expiresMs !== undefined && { expiresMs }),
    ...(remindMs !== undefined && { remindMs }),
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
