import { ApplicationFailure } from '@temporalio/common'
import { longestAnswer } from '../../dsl/program/answer.ts'
import { isRecord } from '../../dsl/util/json.ts'
import { listed } from '../../dsl/util/near.ts'
import type { Signature } from '../../dsl/policy/signed.ts'
import type { UpdateArgument } from '../contract/run-api.ts'

/** The failure of an update that is refused. People read the message. */
export const rejection = (message: string): ApplicationFailure =>
  withoutStack(ApplicationFailure.nonRetryable(message, 'Rejected'))

/** The Temporal UI shows a failure with its stack, which tells people nothing. */
export const withoutStack = <Failure extends Error>(failure: Failure): Failure =>
  Object.assign(failure, { stack: '' })

/** The person who decides, their comment and their client, with defaults for fields that are missing. */
export interface Author {
  readonly by: string
  readonly comment: string
  readonly door: string
}

export function authorOf({
  by = 'someone',
  reason = '',
  comment = reason,
  door = 'temporal',
}: UpdateArgument): Author {
  return { by, comment, door }
}

/** Checks the argument of an update. Throws a `rejection` if it is invalid. */
export function argumentOf(raw: unknown): UpdateArgument {
  if (raw === undefined || raw === null) return {}
  if (!isRecord(raw))
    throw rejection(
      'The input must be one JSON object, for example {"by": "ada", "comment": "disk replaced"}, or empty.',
    )
  const given = Object.entries(raw).filter(
    ([, value]) => value !== undefined && value !== null && value !== '',
  )
  const unknown = Object.keys(raw).filter((name) => !isField(name))
  if (unknown.length > 0) {
    const names = Object.keys(fields).map((name) => `"${name}"`)
    throw rejection(`Unknown field "${unknown.join('", "')}". The fields are ${listed(names)}.`)
  }
  for (const [name, value] of given) if (isField(name)) fields[name](name, value)
  return Object.fromEntries(given)
}

type Check = (name: string, value: unknown) => void

const fields: Readonly<Record<keyof UpdateArgument, Check>> = {
  by: text(200),
  comment: text(1000),
  reason: text(1000),
  step: text(1000),
  ask: (name, value) => {
    if (!Number.isSafeInteger(value))
      throw rejection(`"${name}" must be a whole number: the number of the question.`)
  },
  hash: (name, value) => {
    if (typeof value === 'string' && /^[0-9a-f]{12,64}$/.test(value)) return
    throw rejection(`"${name}" must be the sha256 of the run's program, or at least its first 12 digits.`)
  },
  typed: text(1000),
  value: (name, value) => {
    const isList = Array.isArray(value) && value.every((item) => typeof item === 'string')
    const length = typeof value === 'string' ? value.length : JSON.stringify(value).length
    if ((isList || typeof value !== 'object') && length <= longestAnswer) return
    throw rejection(
      `"${name}" must be a text, a number, true, false or a list of texts, of at most ${longestAnswer} characters.`,
    )
  },
  door: text(100),
  signature: (name, value) => {
    if (isSignature(value)) return
    throw rejection(`"${name}" must be {"signer": "…", "atMs": …, "value": "…"}, as made by \`quorate\`.`)
  },
  covers: (name, value) => {
    if (isRecord(value) && JSON.stringify(value).length <= 20_000) return
    throw rejection(`"${name}" must be the object of that name in the status of the run.`)
  },
  emergency: (name, value) => {
    if (value !== true) throw rejection(`"${name}" must be true, or be left out.`)
  },
}

export function isSignature(value: unknown): value is Signature {
  if (!isRecord(value)) return false
  const { signer, atMs, value: signed, roles = [], ...more } = value
  return (
    typeof signer === 'string' &&
    signer.length <= 200 &&
    typeof atMs === 'number' &&
    Math.abs(atMs) <= latestMs &&
    typeof signed === 'string' &&
    /^[A-Za-z0-9+/]{86}==$/.test(signed) &&
    Array.isArray(roles) &&
    roles.length <= 200 &&
    roles.every((role) => typeof role === 'string' && role.length <= 200) &&
    Object.keys(more).length === 0
  )
}

/** The latest time that a `Date` can hold. */
const latestMs = 8.64e15

const isField = (name: string): name is keyof UpdateArgument => Object.hasOwn(fields, name)

function text(longest: number): Check {
  return (name, value) => {
    if (typeof value === 'string' && value.length <= longest) return
    throw rejection(`"${name}" must be a text of at most ${longest} characters.`)
  }
}
