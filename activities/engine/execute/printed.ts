import { createHash } from 'node:crypto'
import type { Output } from '../../../audit/record/event.ts'
import { type SecretFilter, secrets } from '../../common/redact/secrets.ts'

/** The output of a command, as stored in an event. */
export interface Printed {
  readonly output: Output
  /** The full output, if it is too long for the event. */
  readonly blob?: Uint8Array
}

const endBytes = 2048

/** Redacts and truncates output for an event. `lost` is the number of bytes missing from its start. */
export function printed(text: string, lost = 0, redactor: SecretFilter = secrets): Printed {
  const whole = Buffer.from(redactor.text(text, lost > 0))
  const sha256 = createHash('sha256').update(whole).digest('hex')
  const facts = { bytes: whole.length, sha256, ...(lost > 0 && { lost }) }
  if (whole.length <= 2 * endBytes) return { output: { ...facts, head: whole.toString(), tail: '' } }
  const [head, tail] = [decodePart(whole.subarray(0, endBytes)), decodePart(whole.subarray(-endBytes))]
  return { output: { ...facts, head, tail, blob: sha256 }, blob: whole }
}

/** Returns only the size and digest of output that contains cluster data. */
export function digested(text: string, lost = 0): Printed {
  const { bytes, sha256 } = printed(text, lost).output
  return { output: { bytes, sha256, head: '', tail: '', ...(lost > 0 && { lost }) } }
}

/** Decodes a slice of text, dropping incomplete characters at either end. */
const decodePart = (bytes: Buffer): string => bytes.toString().replace(/^\uFFFD+|\uFFFD+$/g, '')
