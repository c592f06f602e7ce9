import { compileTemplate } from './compile-template.ts'
import { compileDuration } from './compile-wait.ts'
import { complain } from './compiler.ts'
import type { Template } from '../program/program.ts'
import type { Question } from '../program/waiting-steps.ts'
import type { StepSource } from './runbook-schema.ts'
import { rejectKey, withOutputs, type StepBody, type CompileContext } from './step-site.ts'
import { objectType, text } from '../expression/types.ts'
import { childOf, type YamlNode } from '../yaml/yaml-node.ts'

/** Compiles the steps that ask a person: `approve` and `manual`. */

/** The type of their outputs. */
const answer = objectType('answer', { by: text, comment: text, at: text })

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

function compileQuestion(
  context: CompileContext,
  map: YamlNode | undefined,
  { by }: { readonly by?: string | string[] | undefined },
): Question | undefined {
  const message = childOf(map, 'message')
  if (message === undefined) return undefined
  const expiresMs = compileExpiry(context, childOf(map, 'expires'))
  return {
    message: compileTemplate(context, message).template,
    ...(by !== undefined && { by: [by].flat() }),
    ...(expiresMs !== undefined && { expiresMs }),
  }
}

const minExpiryMs = 1000

function compileExpiry(context: CompileContext, node: YamlNode | undefined): Template | undefined {
  const expiry = compileDuration(context, node, 'expires')
  if (node !== undefined && expiry?.kind === 'literal' && Number(expiry.value) < minExpiryMs)
    complain(context.compiler, node.range, { code: 'WRONG_VALUE', message: '"expires" must be at least 1s.' })
  return expiry
}
