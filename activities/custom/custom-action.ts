import { randomUUID } from 'node:crypto'
import { dirname } from 'node:path'
import type { ElsewhereActivity, OwnAction } from '../../dsl/compile/own-action.ts'
import { conformed, WrongResult } from '../../dsl/program/returned.ts'
import { asText } from '../../dsl/expression/expression.ts'
import { isJsonMap, type Json, mapValues, recordOf, type Values } from '../../dsl/util/json.ts'
import type { Action, ActionContext, PreparedAction } from '../engine/action/action.ts'
import { jobKey } from '../engine/action/job-key.ts'
import { asJson } from '../common/as-json.ts'
import { InputError, UnknownOutcomeError } from '../common/failure.ts'
import { parsedJson } from '../common/redact/returned.ts'
import { resolveSecret } from '../common/redact/secret-value.ts'
import { type OwnCommand, resultOf, runChanging, runReading } from './command.ts'
import { withVariables } from './command-input.ts'
import { inventoryVariables } from './inventory-variables.ts'

/** Makes an action of the catalogue from one that users describe in a file. */
export function actionFrom(own: OwnAction): Action {
  return {
    ...own.spec,
    example: {},
    names: namesIn(own),
    prepare: (raw) => prepared(own, inputsOf(own, asJson(raw))),
  }
}

/** Any other input may mean something outside the inventory, whatever it is called. */
function namesIn({ on, secrets, spec: { effect } }: OwnAction): NonNullable<Action['names']> {
  return {
    ...((on === 'host' || effect === 'disrupt') && { host: 'host' }),
    ...(effect === 'disrupt' && { cluster: 'cluster' }),
    ...Object.fromEntries(secrets.map((name) => [name, 'secret'])),
  }
}

/** Checks the inputs and adds defaults. Throws `InputError`. */
function inputsOf({ spec }: OwnAction, raw: Json): Values {
  const fields = recordOf(spec.input['properties'])
  const given = isJsonMap(raw) ? raw : {}
  const unknown = Object.keys(given).find((key) => !Object.hasOwn(fields, key))
  if (unknown !== undefined) throw new InputError(`${spec.name} has no input "${unknown}".`)
  const defaults = mapValues(fields, (field) => recordOf(field)['default'])
  try {
    const checked = conformed(asJson({ ...defaults, ...given }), spec.input)
    return isJsonMap(checked) ? checked : {}
  } catch (error) {
    if (!(error instanceof WrongResult)) throw error
    throw new InputError(`${spec.name} cannot run with this input: ${error.message}.`)
  }
}

function prepared(own: OwnAction, inputs: Values): PreparedAction {
  const [cluster, host] = [asText(inputs['cluster'] ?? ''), asText(inputs['host'] ?? '')]
  return {
    run: (context) => perform(own, inputs, context),
    oneChange: true,
    ...(own.harm && { harm: { kind: own.harm } }),
    ...(own.spec.effect === 'disrupt' && cluster !== '' && { disrupts: { cluster, host } }),
  }
}

async function perform(own: OwnAction, inputs: Values, context: ActionContext): Promise<Json> {
  const { on, spec } = own
  const reads = spec.effect === 'read'
  if (typeof on !== 'string') return outputOf(await activity(on, inputs, reads, context), spec)
  const command = await commandFrom(own, inputs, inventoryVariables(context, inputs))
  if (on === 'host') return (await (reads ? runReading : runChanging)(command, context)).returned
  const program = { ...command.command, reads, directory: dirname(own.file) }
  return resultOf(command, await context.program(program)).returned
}

/** A change has one key for all attempts, so that it runs once. A gate repeats a read to get a new answer. */
function activity(
  on: ElsewhereActivity,
  input: Values,
  reads: boolean,
  context: ActionContext,
): Promise<Json> {
  const key = jobKey(context, reads ? randomUUID() : undefined)
  return context.callExternalActivity({ ...on, key, input, timeoutMs: context.timeoutMs })
}

async function commandFrom(
  { on, run, secrets, spec }: OwnAction,
  inputs: Values,
  ofInventory: Readonly<Record<string, string>>,
): Promise<OwnCommand> {
  const known = await Promise.all(
    secrets.map(async (name) => {
      const reference = asText(inputs[name] ?? '')
      return [name, await resolveSecret(reference, `input ${name} of ${spec.name}`)] as const
    }),
  )
  const given = { ...inputs, ...Object.fromEntries(known) }
  return {
    host: on === 'host' ? asText(inputs['host'] ?? '') : 'the machine of the worker',
    exitCodes: {},
    command: await withVariables({
      run,
      env: { ...ofInventory, ...variablesFor(given) },
      stdin: JSON.stringify(given),
    }),
    read: (output) => (hasOutputs(spec) ? conformed(parsedJson(output), spec.output) : {}),
  }
}

const hasOutputs = ({ output }: OwnAction['spec']): boolean =>
  Object.keys(recordOf(output['properties'])).length > 0

/** Scripts can read simple inputs without a JSON parser: `maxLag` is `$INPUT_MAXLAG`. */
function variablesFor(inputs: Values): Readonly<Record<string, string>> {
  const simple = Object.entries(inputs).filter(([, value]) => typeof value !== 'object')
  return Object.fromEntries(simple.map(([name, value]) => [`INPUT_${name.toUpperCase()}`, asText(value)]))
}

/** The activity has run by now, so a wrong result leaves open whether it did what it should. */
function outputOf(result: Json, spec: OwnAction['spec']): Json {
  try {
    return hasOutputs(spec) ? conformed(result, spec.output) : {}
  } catch (error) {
    if (!(error instanceof WrongResult)) throw error
    throw new UnknownOutcomeError(`${spec.name} has ended, but its result cannot be used: ${error.message}.`)
  }
}
