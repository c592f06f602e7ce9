import { z } from 'zod'
import type { ActionSpec, JsonSchema } from '../program/action-spec.ts'
import { conformed, schemaOfReturns, WrongResult } from '../program/returned.ts'
import { parseDuration } from '../util/duration.ts'
import { mapValues, type Json } from '../util/json.ts'
import { checkShape } from '../yaml/check-shape.ts'
import type { Checked, Problem } from '../yaml/problem.ts'
import { readYaml } from '../yaml/read-yaml.ts'
import { problemAt, sortProblems } from '../yaml/source.ts'
import { nodeAt, type Path } from '../yaml/yaml-node.ts'
import { argvOf, scriptWarnings, stopOnErrorDoc } from './script-errors.ts'

/** An activity that other workers of the same Temporal namespace serve. */
export interface ElsewhereActivity {
  readonly queue: string
  readonly activity: string
}

/** An action that users describe in a file, with the program that does it. */
export interface OwnAction {
  readonly file: string
  readonly spec: ActionSpec
  /** The host in the input `host`, the machine of the worker, or a worker of another team. */
  readonly on: 'host' | 'worker' | ElsewhereActivity
  /** A program with its arguments, or a script for sh. Empty for an activity. */
  readonly run: string | readonly string[]
  /** Inputs whose value is a reference to a secret. The program gets the secret itself. */
  readonly secrets: readonly string[]
  readonly harm?: 'outage' | 'data-loss'
}

const fieldName = z.string().regex(/^[A-Za-z][A-Za-z0-9_]*$/, {
  error: 'A name begins with a letter, and contains only letters, digits and "_".',
})
const type = z
  .json()
  .describe('string, integer, number, boolean, any, a list [TYPE], or a map { NAME: TYPE, NAME?: TYPE }.')

const input = z.strictObject({
  type: type.default('string'),
  description: z.string().min(1).describe('What the input means.'),
  default: z.json().describe('The value if a step leaves the input out.').optional(),
  secret: z
    .boolean()
    .describe('Steps give a reference, env:NAME or file:PATH. The program gets the secret itself.')
    .default(false),
})
const output = z.strictObject({
  type: type.default('string'),
  description: z.string().min(1).describe('What the output means.'),
})

export const ownActionSchema = z.strictObject({
  action: z.literal(1).describe('The version of this format: 1.'),
  name: z
    .string()
    .regex(/^[a-z][a-z0-9]*(\.[a-z][A-Za-z0-9]*)+$/, {
      error: 'A name has two words or more, with dots between them: node.drain.',
    })
    .describe('The name for steps, the subject first: node.drain.'),
  title: z.string().min(1).describe('What it does, in a few words: move the pods away.'),
  description: z.string().min(1).describe('What it does, for the reference.'),
  effect: z
    .enum(['read', 'change', 'disrupt'])
    .describe(
      'read: it changes nothing, so plans run it and gates repeat it. change: it changes something. disrupt: it takes `host` out of service, and with it the member of a cluster there.',
    ),
  harm: z
    .enum(['outage', 'data-loss'])
    .describe(
      'It stops a whole cluster, or loses data of it. Under a policy, a run needs an approval for that.',
    )
    .optional(),
  inputs: z.record(fieldName, input).describe('The inputs, which the program gets as JSON.').default({}),
  outputs: z.record(fieldName, output).describe('The outputs, which the program prints as JSON.').default({}),
  on: z
    .union([
      z.enum(['host', 'worker']),
      z.strictObject({
        queue: z.string().min(1).describe('The task queue of those workers.'),
        activity: z
          .string()
          .min(1)
          .describe('The name of the activity. It gets the inputs as one JSON object.'),
      }),
    ])
    .describe(
      'Where it runs: on the host in the input `host`, beside the worker, or as an activity of other Temporal workers.',
    )
    .default('host'),
  run: z
    .union([z.string().min(1), z.array(z.string()).min(1)])
    .optional()
    .describe(
      'The program: a list with its arguments, or a text with a script for sh. It gets the inputs as JSON on its standard input, and simple ones as variables too: maxLag as $INPUT_MAXLAG.',
    ),
  stopOnError: z.boolean().describe(`${stopOnErrorDoc}.`).optional(),
  timeout: z.string().describe('The program is ended after this time. Default: 10m.').default('10m'),
})

type OwnActionSource = z.output<typeof ownActionSchema>

/** Reads the file of an action. Reports all problems at once. Never throws. */
export function readOwnAction(file: string, text: string): Checked<OwnAction> {
  const yaml = readYaml(file, text)
  if (!yaml.ok) return yaml
  const { source, root } = yaml.value
  const shaped = checkShape(source, root, ownActionSchema, 'an action')
  if (!shaped.ok) return shaped
  const problems: Problem[] = []
  const complain = (path: Path, message: string): void => {
    problems.push(problemAt(source, nodeAt(root, path).range, { code: 'WRONG_VALUE', message }))
  }
  const action = actionFrom(file, shaped.value, complain)
  if (problems.length > 0) return { ok: false, problems: sortProblems(problems) }
  const warnings = shaped.value.stopOnError === undefined ? scriptWarnings(source, root) : []
  return { ok: true, value: action, ...(warnings.length > 0 && { warnings }) }
}

type Complain = (path: Path, message: string) => void

function actionFrom(file: string, asked: OwnActionSource, complain: Complain): OwnAction {
  const { name, title, description, effect, inputs, outputs, on, run, timeout, harm } = asked
  const disrupts = effect === 'disrupt'
  const needed = [
    ...(on === 'host' || disrupts ? ['host'] : []),
    ...(disrupts && 'cluster' in inputs ? ['cluster'] : []),
  ]
  for (const key of needed)
    if (inputs[key]?.type !== 'string')
      complain(['inputs'], `This action needs an input "${key}" of the type string.`)
  if (typeof on === 'string' && run === undefined) complain([], 'This action needs "run", the program.')
  if (typeof on !== 'string' && run !== undefined)
    complain(['run'], 'An activity of other workers has no "run". Remove it.')
  for (const key of Object.keys(inputs))
    if (typeof on !== 'string' && inputs[key]?.secret === true)
      complain(
        ['inputs', key],
        'An activity of other workers gets no secrets, because Temporal would store them.',
      )
  const timeoutMs = parseDuration(timeout)
  if (timeoutMs === undefined || timeoutMs < 1000)
    complain(['timeout'], 'This must be a duration of at least 1s, such as 10m.')
  if (harm !== undefined && effect === 'read') complain(['harm'], 'An action that only reads does no harm.')
  const attempts = effect === 'read' ? 3 : 1
  return {
    file,
    on,
    run: asked.stopOnError === true ? argvOf(run ?? [], true) : (run ?? []),
    ...(harm && { harm }),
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
    },
  }
}

function inputSchemaOf(inputs: OwnActionSource['inputs'], complain: Complain): JsonSchema {
  const properties = mapValues(inputs, (asked, key) => {
    const schema = typeSchema(asked.type, ['inputs', key, 'type'], complain)
    if (asked.secret && asked.type !== 'string')
      complain(['inputs', key], 'The type of a secret must be string.')
    if (asked.default === undefined) return { ...schema, description: asked.description }
    try {
      const value = conformed(asked.default, schema)
      return { ...schema, description: asked.description, default: value }
    } catch (error) {
      if (!(error instanceof WrongResult)) throw error
      complain(['inputs', key, 'default'], `The default does not have the declared type: ${error.message}.`)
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
