import { randomUUID } from 'node:crypto'
import { dirname } from 'node:path'
import type { CustomAction } from '../../dsl/compile/own-action.ts'
import { conformed, WrongResult } from '../../dsl/program/returned.ts'
import { asText } from '../../dsl/expression/expression.ts'
import { isJsonMap, type Json, mapValues, recordOf, type Values } from '../../dsl/util/json.ts'
import type { Action, ActionContext, PreparedAction } from '../engine/action/action.ts'
import { jobKey } from '../engine/action/job-key.ts'
import { asJson } from '../common/as-json.ts'
import { InputError } from '../common/failure.ts'
import { parsedJson } from '../common/redact/returned.ts'
import { resolveSecret } from '../common/redact/secret-value.ts'
import {
  type CustomCommand,
  parseResult,
  resultOf,
  runChanging,
  runReading,
  withOutputShown,
} from './command.ts'
import { withVariables } from './command-input.ts'
import { commandLineOf } from './script-command.ts'
import { inventoryVariables } from './inventory-variables.ts'

/** Builds a catalogue action from a custom action defined in a file. */
export function actionFrom(own: CustomAction): Action {
  return {
    ...own.spec,
    example: {},
    ofUser: true,
    ...(own.spec.effect === 'change' && own.harm === undefined && { mayDisrupt: true }),
    ...(own.harm && { declaresHarm: true }),
    ...(own.harm === 'data-loss' && { replaces: 'cluster' }),
    names: namesIn(own),
    prepare: (raw) => prepared(own, inputsOf(own, asJson(raw))),
  }
}

/**
 * Identifies the inputs that name a host, cluster or secret. Any other input, whatever its name, may refer to something
 * outside the inventory.
 */
function namesIn({ on, secrets, spec: { effect } }: CustomAction): NonNullable<Action['names']> {
  return {
    ...((on === 'host' || effect === 'disrupt') && { host: 'host' }),
    ...(effect === 'disrupt' && { cluster: 'cluster' }),
    ...Object.fromEntries(secrets.map((name) => [name, 'secret'])),
  }
}

/** Validates the inputs and applies defaults. Throws `InputError`. */
function inputsOf({ spec }: CustomAction, raw: Json): Values {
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
    throw new InputError(`Invalid input for ${spec.name}: ${error.message}.`)
  }
}

function prepared(own: CustomAction, inputs: Values): PreparedAction {
  const [cluster, host] = [asText(inputs['cluster'] ?? ''), asText(inputs['host'] ?? '')]
  return {
    run: (context) => perform(own, inputs, context),
    oneChange: true,
    ...(own.harm && { harm: { kind: own.harm } }),
    ...(own.spec.effect === 'disrupt' && cluster !== '' && { disrupts: { cluster, host } }),
  }
}

async function perform(own: CustomAction, inputs: Values, context: ActionContext): Promise<Json> {
  const { on, spec } = own
  const reads = spec.effect === 'read'
  if (typeof on !== 'string') {
    // A change uses the same key for every attempt, so that the change is made only once. A read uses a new key each
    // time, so that a gate gets a fresh result.
    const key = jobKey(context, reads ? randomUUID() : undefined)
    const result = await context.callExternalActivity({
      ...on,
      key,
      input: inputs,
      timeoutMs: context.timeoutMs,
    })
    if (!hasOutputs(spec)) return {}
    return parseResult(`${spec.name} finished, but its result is invalid`, () =>
      conformed(result, spec.output),
    )
  }
  const command = await commandFrom(own, inputs, context)
  if (on === 'host') return (await (reads ? runReading : runChanging)(command, context)).returned
  const program = { ...command.command, reads, directory: dirname(own.file) }
  const ended = await withOutputShown(context, { received: program.received }, (onPrint) =>
    context.program({ ...program, onPrint }),
  )
  return (await resultOf(command, ended)).returned
}

async function commandFrom(
  own: CustomAction,
  inputs: Values,
  context: ActionContext,
): Promise<CustomCommand> {
  const { on, secrets, spec } = own
  const ofInventory = inventoryVariables(context, inputs)
  const commandLine = commandLineOf(own, context)
  const known = await Promise.all(
    secrets.map(async (name) => {
      const reference = asText(inputs[name] ?? '')
      return [name, await resolveSecret(reference, `input ${name} of ${spec.name}`)] as const
    }),
  )
  const given = { ...inputs, ...Object.fromEntries(known) }
  const command = await withVariables(commandLine, {
    env: { ...ofInventory, ...variablesFor(given) },
    stdin: JSON.stringify(given),
  })
  return {
    host: on === 'host' ? asText(inputs['host'] ?? '') : 'the worker machine',
    exitCodes: {},
    stopsEarly: commandLine.stopsEarly,
    command: { ...command, received: known },
    read: (output) => (hasOutputs(spec) ? conformed(parsedJson(output), spec.output) : {}),
    readEnd: hasOutputs(spec) ? undefined : () => ({}),
  }
}

const hasOutputs = ({ output }: CustomAction['spec']): boolean =>
  Object.keys(recordOf(output['properties'])).length > 0

/** Exposes scalar inputs as environment variables, so that scripts need no JSON parser: `maxLag` is `$INPUT_MAXLAG`. */
function variablesFor(inputs: Values): Readonly<Record<string, string>> {
  const simple = Object.entries(inputs).filter(([, value]) => typeof value !== 'object')
  return Object.fromEntries(simple.map(([name, value]) => [`INPUT_${name.toUpperCase()}`, asText(value)]))
}
