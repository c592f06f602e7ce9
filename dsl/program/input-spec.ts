import type { Json } from '../util/json.ts'
import { listed } from '../util/near.ts'

/**
 * The declaration of an input. After validation, a duration is a number of milliseconds; a size is a number of bytes;
 * `cluster`, `member` and `host` are names in the inventory; `hosts` is a list of such names; a secret is a reference
 * (`env:NAME` or `file:PATH`); and an `output` is the unmodified output of an action.
 */
export interface InputSpec {
  readonly type: InputType
  readonly description: string
  readonly required: boolean
  /** The validated value, such as milliseconds for a duration. For `hosts`, the selection terms. */
  readonly default?: Json
  readonly pattern?: string
  /** The unit is milliseconds, bytes, items or characters, depending on the input type. */
  readonly min?: number
  readonly max?: number
  readonly values?: readonly string[]
  /** For a string or list: the kind of picker that the console shows. It does not restrict the value. */
  readonly pick?: 'host' | 'member' | 'time'
  /** The console asks for at least one of the inputs with this heading. */
  readonly choice?: string
  /** Set if the value vouches for something at the time of one run, so that another run must state it again. */
  readonly repeatable?: false
  /** For an `output`: the action that produces it. */
  readonly of?: string
}

/** The input types, each with a description of its values. */
export const expectedValues = {
  string: 'a string',
  integer: 'an integer',
  boolean: 'true or false',
  duration: 'a duration with a unit, such as 10s or 1m30s',
  bytes: 'a size such as 64MiB or 10GB (or a number of bytes)',
  enum: 'one of the allowed values',
  list: 'a list of strings',
  map: 'a map of strings, or a string such as a=1,b=2',
  cluster: 'the name of a cluster',
  member: 'the name of a member',
  host: 'the name of a host',
  hosts: 'a comma-separated list of hosts, groups or labels, such as web-1,web-2 or role=web,zone=a',
  snapshot: 'the name of a snapshot',
  secret: 'a reference to a secret (env:NAME or file:PATH), never the secret itself',
  output: 'the output of an action',
}

export type InputType = keyof typeof expectedValues

export const inputTypes = Object.keys(expectedValues).filter((key): key is InputType => key in expectedValues)

/** Describes the values that an input accepts, for messages. */
export function expectedValue(spec: InputSpec): string {
  if (spec.of !== undefined) return `the output of ${spec.of}`
  return spec.type === 'enum' ? `one of ${listed(spec.values ?? [])}` : expectedValues[spec.type]
}

/** True if a form must ask for this input. */
export const isRequired = ({ required, default: preset }: InputSpec): boolean =>
  required && preset === undefined
