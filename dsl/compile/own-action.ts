import { z } from 'zod'
import type { ActionSpec, JsonSchema } from '../program/action-spec.ts'
import { conformed, schemaOfReturns, WrongResult } from '../program/returned.ts'
import { parseDuration } from '../util/duration.ts'
import { defined, mapValues, type Json } from '../util/json.ts'
import { readShaped } from '../yaml/check-shape.ts'
import type { Checked, Problem } from '../yaml/problem.ts'
import { problemAt, sortProblems } from '../yaml/source.ts'
import { nodeAt, type Path } from '../yaml/yaml-node.ts'
import { scriptProblems, stopOnErrorDoc } from './script.ts'

/** A custom action, defined in a file together with the program that implements it. */
export interface CustomAction {
  readonly file: string
  readonly spec: ActionSpec
  /** Where the action runs: on the host in the `host` input, on the worker's machine, or on an external worker. */
  readonly on: OwnActionSource['on']
  /** A program with its arguments, or a script for sh. Empty for an activity. */
  readonly run: string | readonly string[]
  readonly stopOnError?: boolean
  /** Inputs whose values are secret references. The program receives the resolved secret. */
  readonly secrets: readonly string[]
  readonly harm?: 'outage' | 'data-loss'
}

const fieldName = z.string().regex(/^[A-Za-z][A-Za-z0-9_]*$/, {
  error: 'The name must start with a letter and contain only letters, digits and "_".',
})
const type = z
  .json()
  .describe('string, integer, number, boolean, any, a list [TYPE], or a map { NAME: TYPE, NAME?: TYPE }.')

const input = z.strictObject({
  type: type.default('string'),
  description: z.string().min(1).describe('A description of the input.'),
  default: z.json().describe('The value to use if a step omits the input.').optional(),
  secret: z
    .boolean()
    .describe('Steps pass a reference (env:NAME or file:PATH), and the program receives the resolved secret.')
    .default(false),
})
const output = z.strictObject({
  type: type.default('string'),
  description: z.string().min(1).describe('A description of the output.'),
})

export const ownActionSchema = z.strictObject({
  action: z.literal(1).describe('The version of this format: 1.'),
  name: z
    .string()
    .regex(/^[a-z][a-z0-9]*(\.[a-z][A-Za-z0-9]*)+$/, {
      error: 'The name must be two or more words separated by dots, such as node.drain.',
    })
    .describe('The name that steps refer to, with the subject first, such as node.drain.'),
  title: z.string().min(1).describe('What the action does, in a few words, such as "evict the pods".'),
  description: z.string().min(1).describe('A description of the action for the reference documentation.'),
  effect: z
    .enum(['read', 'change', 'disrupt'])
    .describe(
      'read: makes no changes, so plans run it and gates can poll it. change: makes changes. disrupt: takes `host` out of service, along with the cluster member on it.',
    ),
  harm: z
    .enum(['outage', 'data-loss'])
    .describe(
      'Declares that the action stops a whole cluster or loses cluster data. Under a policy, this requires approval.',
    )
    .optional(),
  inputs: z.record(fieldName, input).describe('The inputs, which the program receives as JSON.').default({}),
  outputs: z.record(fieldName, output).describe('The outputs, which the program prints as JSON.').default({}),
  on: z
    .union([
      z.enum(['host', 'worker']),
      z.strictObject({
        queue: z.string().min(1).describe('The task queue of the external workers.'),
        activity: z
          .string()
          .min(1)
          .describe('The name of the activity. It receives the inputs as a single JSON object.'),
      }),
    ])
    .describe(
      'Where the action runs: on the host given by the `host` input, on the worker machine, or as an activity on external Temporal workers.',
    )
    .default('host'),
  run: z
    .union([z.string().min(1), z.array(z.string()).min(1)])
    .optional()
    .describe(
      'The program to run: an argument list, or a string containing an sh script. It receives the inputs as JSON on standard input. Simple inputs are also set as environment variables. For example, maxLag becomes $INPUT_MAXLAG.',
    ),
  stopOnError: z.boolean().describe(`${stopOnErrorDoc}.`).optional(),
  timeout: z.string().describe('The program is terminated after this time. Default: 10m.').default('10m'),
})

type OwnActionSource = z.output<typeof ownActionSchema>

/** Parses a custom action file. Reports all problems at once and never throws. */
export function readCustomAction(file: string, text: string): Checked<CustomAction> {
  const shaped = readShaped(file, text, ownActionSchema, 'an action')
  if (!shaped.ok) return shaped
  const { source, root } = shaped
  const { errors, warnings } = scriptProblems(source, root, 'run')
  const problems: Problem[] = [...errors]
  const complain = (path: Path, message: string): void => {
    problems.push(problemAt(source, nodeAt(root, path).range, { code: 'WRONG_VALUE', message }))
  }
  const action = actionFrom(file, shaped.value, complain)
  if (problems.length > 0) return { ok: false, problems: sortProblems(problems) }
  return { ok: true, value: action, ...(warnings.length > 0 && { warnings }) }
}

type Complain = (path: Path, message: string) => void

function actionFrom(file: string, asked: OwnActionSource, complain: Complain): CustomAction {
  const { name, title, description, effect, inputs, outputs, on, run, timeout, harm } = asked
  const disrupts = effect === 'disrupt'
  const needed = [
    ...(on === 'host' || disrupts ? ['host'] : []),
    ...(disrupts && 'cluster' in inputs ? ['cluster'] : []),
  ]
  for (const key of needed)
    if (inputs[key]?.type !== 'string')
      complain(['inputs'], `This action must declare an input "${key}" of type string.`)
  if (typeof on === 'string' && run === undefined)
    complain([], 'This action must specify its program in "run".')
  if (typeof on !== 'string' && run !== undefined)
    complain(['run'], '"run" is not allowed for an activity on external workers. Remove it.')
  for (const key of Object.keys(inputs))
    if (typeof on !== 'string' && inputs[key]?.secret === true)
      complain(
        ['inputs', key],
        'Secrets cannot be passed to an activity on external workers, because Temporal would store them.',
      )
  const timeoutMs = parseDuration(timeout)
  if (timeoutMs === undefined || timeoutMs < 1000)
    complain(['timeout'], 'This must be a duration of at least 1s, such as 10m.')
  if (harm !== undefined && effect === 'read') complain(['harm'], 'A read-only action cannot declare "harm".')
  const attempts = effect === 'read' ? 3 : 1
  return {
    file,
    on,
    run: run ?? [],
    ...defined({ stopOnError: asked.stopOnError, harm }),
    secrets: Object.keys(inputs).filter((key) => inputs[key]?.secret === true),
    spec: {
      name,
      title,
      doc: description.trim(),
      effect,
      subject: ['member', 'host', 'cluster'].filter((key) => key in inputs),
      input: inputSchemaOf(inputs, complain),
      output: objectSchema(
        mapValues(outputs, ({ type: declared, description: about }, key) => ({
          ...typeSchema(declared, ['outputs', key, 'type'], complain),
          description: about,
        })),
      ),
      timeoutMs: timeoutMs ?? 0,
      retry: { attempts, intervalMs: 500, backoff: 2 },
      opaque: true,
      unattended: true,
      needs: on === 'host' ? ['host'] : [],
    },
  }
}

function inputSchemaOf(inputs: OwnActionSource['inputs'], complain: Complain): JsonSchema {
  const properties = mapValues(inputs, (asked, key) => {
    const schema = typeSchema(asked.type, ['inputs', key, 'type'], complain)
    if (asked.secret && asked.type !== 'string')
      complain(['inputs', key], 'A secret input must be of type string.')
    if (asked.default === undefined) return { ...schema, description: asked.description }
    try {
      const value = conformed(asked.default, schema)
      return { ...schema, description: asked.description, default: value }
    } catch (error) {
      if (!(error instanceof WrongResult)) throw error
      complain(['inputs', key, 'default'], `The default does not match the declared type: ${error.message}.`)
      return schema
    }
  })
  const required = Object.keys(inputs).filter((key) => inputs[key]?.default === undefined)
  return { ...objectSchema(properties), required }
}

const objectSchema = (properties: Readonly<Record<string, JsonSchema>>): JsonSchema => ({
  type: 'object',
  properties,
  required: Object.keys(properties),
  additionalProperties: false,
})

function typeSchema(declared: Json, path: Path, complain: Complain): JsonSchema {
  const schema = schemaOfReturns({ json: declared })
  if (typeof schema !== 'string') return schema
  complain(path, schema)
  return {}
}
