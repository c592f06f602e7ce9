import { compileTemplate } from './compile-template.ts'
import { complain } from './compiler.ts'
import type { Template } from '../program/program.ts'
import { rejectKey, type StepBody, type CompileContext } from './step-site.ts'
import { typeText } from '../expression/types.ts'
import { childOf } from '../yaml/yaml-node.ts'

export function notifyBody(context: CompileContext): StepBody {
  const { scope, node } = context
  const message = childOf(childOf(node, 'notify'), 'message')
  const to = compileTo(context)
  rejectKey(context, 'onFailure', {
    code: 'STEP_KEY',
    message: '"onFailure" has no effect here, because a notification never fails the run.',
  })
  const fields = message && {
    kind: 'notify' as const,
    message: compileTemplate(context, message).template,
    ...(to !== undefined && { to }),
  }
  return { fields, scope, changes: false }
}

function compileTo(context: CompileContext): Template | undefined {
  const to = childOf(childOf(context.node, 'notify'), 'to')
  if (to === undefined) return undefined
  const { template, type, broken } = compileTemplate(context, to)
  const isList = type.kind === 'list' && (type.of.kind === 'string' || type.of.kind === 'dyn')
  if (!isList && type.kind !== 'dyn' && broken !== true) {
    const message = `"to" must be a list of channel names, not ${typeText(type)}.`
    complain(context.compiler, to.range, { code: 'WRONG_TYPE', message })
  }
  return template
}
