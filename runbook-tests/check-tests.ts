import type { ActionSpec, Catalogue, JsonSchema } from '../dsl/program/action-spec.ts'
import { checkShape } from '../dsl/yaml/check-shape.ts'
import { dyn, notNull, type Type, typeOfSchema } from '../dsl/expression/types.ts'
import { own, recordOf } from '../dsl/util/json.ts'
import { findingsIn } from '../dsl/compile/check-with.ts'
import { type CompiledTemplate, literalTemplate } from '../dsl/compile/compile-template.ts'
import type { Code } from '../dsl/yaml/codes.ts'
import { listed, suggest } from '../dsl/util/near.ts'
import type { Problem } from '../dsl/yaml/problem.ts'
import { everyStep } from '../dsl/program/every-step.ts'
import type { CallStep, Program, Step } from '../dsl/program/program.ts'
import { problemAt, type Range, sortProblems } from '../dsl/yaml/source.ts'
import { childOf, entriesOf, itemsOf, toJson, type YamlEntry, type YamlNode } from '../dsl/yaml/yaml-node.ts'
import { failureWord } from './answers.ts'
import { partial } from './partial-schema.ts'
import { isPartialText, partialTextSchema } from './partial-text.ts'
import { callsNamed, fieldsOfCall } from './stubbed-calls.ts'
import { textPatternProblem } from './text-pattern.ts'
import type { TestFile } from './read-tests.ts'
import { matchesStep, withoutIterations } from './step-names.ts'
import { decisionDetails, decisionKinds, failureWords, isDetail, waitSchema } from './test-schema.ts'

interface Check {
  readonly file: TestFile
  readonly program: Program
  readonly catalogue: Catalogue
  readonly steps: readonly Step[]
  readonly problems: Problem[]
  /** The calls that the file or the current test answers. */
  readonly stubbed: readonly CallStep[]
}

/** An action, or a called runbook that a test answers. */
type Stub = Pick<ActionSpec, 'name' | 'input' | 'output'>

/** Validates a test file against its runbook and the actions. Returns the problems in file order. */
export function checkTests(file: TestFile, program: Program, catalogue: Catalogue): readonly Problem[] {
  const check: Check = {
    file,
    program,
    catalogue,
    steps: everyStep(program.steps),
    problems: [],
    stubbed: [],
  }
  for (const node of [file.root, ...file.tests.map((test) => test.node)]) {
    for (const entry of entriesOf(childOf(node, 'inputs'))) checkInput(check, entry)
    for (const entry of entriesOf(childOf(node, 'given'))) checkGiven(check, entry)
  }
  for (const { node, given } of file.tests) {
    for (const item of itemsOf(childOf(node, 'decide'))) checkDecision(check, item)
    const expected = childOf(node, 'expect')
    const stubbed = Object.keys({ ...file.given, ...given }).flatMap((name) => callsNamed(program, name))
    if (expected !== undefined) checkExpected({ ...check, stubbed }, expected)
  }
  return sortProblems(check.problems)
}

const textOf = (node: YamlNode | undefined): string | undefined =>
  node?.kind === 'scalar' && typeof node.value === 'string' ? node.value : undefined

function report(check: Check, range: Range, code: Code, message: string, hint?: string): void {
  check.problems.push(problemAt(check.file.source, range, { code, message, hint }))
}

/** Reports a problem if the name is unknown. */
function checkName(
  check: Check,
  name: string,
  range: Range,
  known: readonly string[],
  code: Code,
  message: string,
): void {
  if (!known.includes(name)) report(check, range, code, `${message} "${name}".`, suggest(name, known))
}

function checkInput(check: Check, { key, keyRange }: YamlEntry): void {
  const known = Object.keys(check.program.inputs)
  checkName(check, key, keyRange, known, 'UNKNOWN_INPUT', 'The runbook has no input')
}

function checkGiven(check: Check, { key, keyRange, value }: YamlEntry): void {
  const action = actionNamed(check, key, keyRange)
  if (action === undefined) return
  const answers = value.kind === 'list' ? value.items : [value]
  if (answers.length === 0) report(check, value.range, 'WRONG_VALUE', 'The list of responses is empty.')
  for (const answer of answers) checkAnswer(check, action, answer)
}

function checkAnswer(check: Check, action: Stub, answer: YamlNode): void {
  if (answer.kind !== 'map') {
    const message = `A response must be a map with either the output of ${action.name}, or "fails", "refused" or "unknown" with a message.`
    return report(check, answer.range, 'WRONG_TYPE', message)
  }
  if (failureWord(toJson(answer)) !== undefined) return
  const fields = recordOf(action.output['properties'])
  const failure = answer.entries.find(
    ({ key }) => failureWords.some((word) => word === key) && !Object.hasOwn(fields, key),
  )
  if (failure === undefined) return checkFields(check, literalTemplate(answer), action.output)
  const message = `"${failure.key}" must be the only key, with the message as its value.${failure.key === 'refused' ? ' You can also add a "code".' : ''}`
  report(check, failure.keyRange, 'WRONG_VALUE', message)
}

/** Validates the fields of a map against an action's schema. Missing fields are allowed. */
function checkFields(check: Check, fields: CompiledTemplate, schema: JsonSchema): void {
  for (const { range, complaint } of findingsIn(fields, partial(schema))) {
    const { code, message, hint } = complaint
    // Drop the hint for a wrong type: it suggests an expression, and tests do not support expressions.
    report(check, range, code, message, code === 'WRONG_TYPE' ? undefined : hint)
  }
}

/** Validates the partial texts in an expected value, and exempts them from the schema of that value. */
function withoutPartialTexts(check: Check, value: CompiledTemplate, expected: Type): CompiledTemplate {
  const { node, entries, items } = value
  const type = notNull(expected)
  const inner = 'of' in type ? type.of : dyn
  const mayBeText = ['string', 'dyn'].includes((type.kind === 'list' ? inner : type).kind)
  if (mayBeText && isPartialText(toJson(node))) {
    const shaped = checkShape(check.file.source, node, partialTextSchema, 'a partial text')
    if (!shaped.ok) check.problems.push(...shaped.problems)
    return { ...value, broken: true }
  }
  if (items) return { ...value, items: items.map((item) => withoutPartialTexts(check, item, inner)) }
  const typeOf = (key: string) => (type.kind === 'object' ? (own(type.fields, key) ?? dyn) : inner)
  const checked = [...(entries ?? [])].map(
    ([key, one]) => [key, withoutPartialTexts(check, one, typeOf(key))] as const,
  )
  return entries ? { ...value, entries: new Map(checked) } : value
}

/**
 * Resolves the name of an action, a called runbook or a step. Reports a problem unless exactly one action or called
 * runbook matches.
 */
function actionNamed(check: Check, name: string, range: Range): Stub | undefined {
  const { program, catalogue } = check
  const used = Object.keys(program.actions)
  if (used.includes(name)) return catalogue.get(name)
  const calls = callsNamed(program, name)
  const [call] = calls
  if (call === undefined && catalogue.has(name)) {
    const message = `The runbook does not use ${name}, so this response would never be used.`
    report(check, range, 'UNKNOWN_ACTION', message, `It uses ${listed(used, 12)}.`)
    return undefined
  }
  const steps = call?.call === name ? calls : stepsNamed(check, name, range)
  const [action, ...others] = new Set(steps.map(actionOf))
  if (others.length > 0) {
    const keys = steps.map(({ key }) => key)
    const message = `"${name}" matches several steps with different actions.`
    report(check, range, 'UNKNOWN_NAME', message, `Use one of ${listed(keys, 6)}.`)
  } else if (action !== undefined) return call ? fieldsOfCall(call) : catalogue.get(action)
  else if (steps.length > 0) {
    const message = `Step "${name}" does not use an action, so it does not need a response.`
    report(check, range, 'UNKNOWN_NAME', message, 'Put operator decisions under "decide".')
  }
  return undefined
}

function actionOf(step: Step): string | undefined {
  if (step.kind === 'call') return `call ${step.call}`
  return step.kind === 'uses' ? step.uses : step.kind === 'gate' ? step.gate : undefined
}

/** Returns the steps with this name. Reports a problem if there are none. */
function stepsNamed(check: Check, name: string, range: Range): readonly Step[] {
  const wanted = withoutIterations(name)
  const steps = check.steps.filter(({ key }) => key.endsWith(wanted) && matchesStep(wanted, key))
  if (steps.length > 0) return steps
  // Steps without an explicit ID have a generated one.
  const ids = [...new Set(check.steps.map(({ key }) => key.slice(key.lastIndexOf('/') + 1)))]
  if (/^[a-z]+(\.[a-zA-Z]+)+$/.test(name))
    checkName(check, name, range, Object.keys(check.program.actions), 'UNKNOWN_ACTION', 'Unknown action')
  else checkName(check, name, range, ids, 'UNKNOWN_NAME', 'The runbook has no step')
  return []
}

function checkDecision(check: Check, node: YamlNode): void {
  const alone = textOf(node)
  if (alone !== undefined) return checkDecisionKind(check, alone, node.range)
  const [kind, ...others] = entriesOf(node).filter(({ key }) => !isDetail(key))
  if (kind === undefined || others.length > 0) {
    const message = `A decision must be one of ${listed(decisionKinds)}. You can also specify the step that it applies to.`
    const hint = 'For example, "retry: STEP". Add "by", "comment", "value" and "after" as needed.'
    return report(check, node.range, 'WRONG_VALUE', message, hint)
  }
  checkDecisionKind(check, kind.key, kind.keyRange)
  const details = checkShape(check.file.source, node, decisionDetails, 'a decision')
  if (!details.ok) check.problems.push(...details.problems)
  const value = childOf(node, 'value')
  if (value !== undefined && kind.key !== 'answer')
    report(check, value.range, 'WRONG_VALUE', '"value" is only allowed with "answer".')
  const step = textOf(kind.value)
  if (step === undefined) report(check, kind.value.range, 'WRONG_TYPE', `"${kind.key}" requires a step name.`)
  else stepsNamed(check, step, kind.value.range)
}

const checkDecisionKind = (check: Check, kind: string, range: Range): void =>
  checkName(check, kind, range, decisionKinds, 'WRONG_VALUE', 'Unknown decision')

function checkExpected(check: Check, node: YamlNode): void {
  for (const key of ['calls', 'changes', 'includes', 'never'])
    for (const item of itemsOf(childOf(node, key))) checkCall(check, item)
  for (const item of itemsOf(childOf(node, 'waits'))) checkWait(check, item)
  for (const { key, keyRange } of entriesOf(childOf(node, 'steps'))) stepsNamed(check, key, keyRange)
  const outputs = Object.keys(check.program.outputs)
  for (const { key, keyRange } of entriesOf(childOf(node, 'outputs')))
    checkName(check, key, keyRange, outputs, 'UNKNOWN_NAME', 'The runbook has no output')
  checkPattern(check, childOf(node, 'message'))
  for (const item of itemsOf(childOf(node, 'notices'))) checkPattern(check, item)
}

/** Validates an expected call: an action or step, optionally with some of its arguments. */
function checkCall(check: Check, node: YamlNode): void {
  const alone = textOf(node)
  if (alone !== undefined) return void calledAction(check, alone, node.range)
  const [only, ...others] = entriesOf(node)
  if (only === undefined || others.length > 0 || only.value.kind !== 'map') {
    const message = 'A call must be an action or step, optionally with a map of some of its arguments.'
    return report(check, node.range, 'WRONG_VALUE', message, 'For example, "host.reboot: { host: h2 }".')
  }
  const action = calledAction(check, only.key, only.keyRange)
  if (action === undefined) return
  const type = typeOfSchema(action.input, action.name)
  checkFields(check, withoutPartialTexts(check, literalTemplate(only.value), type), action.input)
}

/** Resolves the action of an expected call. The runbook need not use the action, so that `never` can forbid it. */
function calledAction(check: Check, name: string, range: Range): Stub | undefined {
  const calls = callsNamed(check.program, name)
  if (calls.length === 0) return check.catalogue.get(name) ?? actionNamed(check, name, range)
  if (calls.every((call) => check.stubbed.includes(call))) return actionNamed(check, name, range)
  const message = `"${name}" is a call whose steps run in this test, so only their actions can be expected.`
  report(check, range, 'UNKNOWN_NAME', message, `To treat it as one action, add "${name}: {}" under "given".`)
  return undefined
}

function checkWait(check: Check, node: YamlNode): void {
  const alone = textOf(node)
  if (alone !== undefined) return void stepsNamed(check, alone, node.range)
  const shaped = checkShape(check.file.source, node, waitSchema, 'a wait')
  if (!shaped.ok) return void check.problems.push(...shaped.problems)
  const at = childOf(node, 'at')
  if (at !== undefined) stepsNamed(check, shaped.value.at, at.range)
  for (const item of itemsOf(childOf(node, 'offers')))
    checkDecisionKind(check, textOf(item) ?? '', item.range)
  for (const { key, keyRange, value } of entriesOf(childOf(node, 'withheld'))) {
    checkDecisionKind(check, key, keyRange)
    checkPattern(check, value)
  }
  for (const key of ['failure', 'message']) checkPattern(check, childOf(node, key))
}

function checkPattern(check: Check, node: YamlNode | undefined): void {
  const problem = textPatternProblem(textOf(node) ?? '')
  if (node !== undefined && problem !== undefined) report(check, node.range, 'WRONG_VALUE', problem)
}
