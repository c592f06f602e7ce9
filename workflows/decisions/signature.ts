// The run verifies signatures itself. An activity would need a free worker, and its result would be just a claim in the
// history. A shared secret would be readable in every history, because the history includes the policy.
import { ed25519 } from '@noble/curves/ed25519.js'
import { asciiToBytes } from '@noble/curves/utils.js'
import { orElse } from '../../dsl/util/attempt.ts'
import { listed } from '../../dsl/util/near.ts'
import { canonicalName, isAmong } from '../../dsl/policy/person.ts'
import type { Policy, Signer } from '../../dsl/policy/policy.ts'
import {
  decisionStatement,
  type Signature,
  type SignedDecision,
  signedText,
  type SignedStatement,
} from '../../dsl/policy/signed.ts'
import type { UpdateArgument } from '../contract/run-api.ts'
import { isoTime } from '../../dsl/util/text.ts'

/** An update as received, with the policy and time to check it against. */
export interface SentDecision extends SignedDecision {
  readonly argument: UpdateArgument
  readonly policy: Policy | undefined
  /** The current time on the run's clock. */
  readonly nowMs: number
}

/** The signer of a valid decision, or why the decision is refused. Unsigned decisions can be valid. */
export type SignatureCheck =
  | { readonly ok: true; readonly signer?: string }
  | { readonly ok: false; readonly why: string }

const longestAgeMs = 5 * 60_000
/** Allows for clock skew between the client and the server. */
const mostAheadMs = 60_000

/** Checks a decision against the signers in the run's policy. If there are no signers, every decision is valid. */
export function checkSignature(sent: SentDecision): SignatureCheck {
  const { policy, argument, nowMs } = sent
  const { signature, by } = argument
  if (policy?.signers === undefined) return { ok: true }
  if (signature !== undefined) {
    const signed = { what: 'decision', statement: decisionStatement(sent), by } as const
    const why = whyNotSigned(policy, signed, signature) ?? whyNotFresh('decision', signature, nowMs)
    return why === undefined ? { ok: true, signer: signerOf(policy, signature) } : { ok: false, why }
  }
  if (policy.unsigned === 'accept') return { ok: true }
  return {
    ok: false,
    why: 'This run accepts only signed decisions. Decide in the chat room, or use `quorate` with QUORATE_KEY set to your key (see `quorate key`).',
  }
}

interface Signed {
  readonly what: 'decision' | 'start' | 'alert'
  readonly statement: SignedStatement
  /** The user on whose behalf the signer signs. */
  readonly by: string | undefined
}

type Signers = Pick<Policy, 'signers' | 'aliases'>

/** Returns the signer's name in the policy. A client names its key after the user, so aliases are resolved. */
export const signerOf = ({ signers = {}, aliases }: Signers, { signer }: Signature): string =>
  Object.hasOwn(signers, signer) ? signer : canonicalName(signer, aliases)

/** Returns why a signature is invalid, if it is. The caller checks its age. */
export function whyNotSigned(
  { signers = {}, aliases }: Signers,
  { what, statement, by }: Signed,
  signature: Signature,
): string | undefined {
  const name = signerOf({ signers, aliases }, signature)
  const signer = Object.hasOwn(signers, name) ? signers[name] : undefined
  const known = listed(Object.keys(signers)) || 'no signers'
  if (signer === undefined)
    return what === 'decision'
      ? `The signer "${name}" is not in the policy that applies to this run, which lists ${known}. Your signer name comes from QUORATE_BY or QUORATE_SIGNER.`
      : `The signer "${name}" is not in the policy, which lists ${known}. Your signer name comes from QUORATE_BY or QUORATE_SIGNER.`
  if (!isSignedWith(signer, statement, signature))
    return `The signature of "${name}" does not match this ${what}. Check that the policy has the key that \`quorate key\` prints, and try again.`
  const beyond = (signature.roles ?? []).filter((role) => !signer.roles?.includes(role))
  if (beyond.length > 0) return `"${name}" is not allowed to vouch for the role ${listed(beyond)}.`
  if (by === undefined) return 'A signed decision must identify the user who made it ({"by": "…"}).'
  if (
    signer.people !== undefined &&
    !isAmong(canonicalName(by, aliases), signer.people) &&
    !isAmong(by, signer.people)
  )
    return `"${name}" can sign for ${listed(signer.people)}, not for ${by}.`
  return undefined
}

export function whyNotFresh(what: Signed['what'], { atMs }: Signature, nowMs: number): string | undefined {
  if (atMs >= nowMs - longestAgeMs && atMs <= nowMs + mostAheadMs) return undefined
  return `The ${what} was signed at ${isoTime(atMs)}, but the current time here is ${isoTime(nowMs)}. Try again. If that does not help, check the clocks.`
}

export function isSignedWith(
  { key }: Signer,
  statement: SignedStatement,
  { value, ...signed }: Signature,
): boolean {
  const text = signedText(statement, signed)
  const publicKey = bytesOf(key.slice('ed25519:'.length))
  // Use the strict RFC 8032 rules. The lax rules (ZIP 215) accept keys for which anyone can sign.
  return orElse(() => ed25519.verify(bytesOf(value), asciiToBytes(text), publicKey, { zip215: false }), false)
}

const digits = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/'

/** Decodes base64, which Temporal's sandbox has no built-in function for. */
function bytesOf(base64: string): Uint8Array {
  const sixes = Array.from(base64.replace(/=+$/, ''), (digit) => digits.indexOf(digit))
  return new Uint8Array(Math.floor((sixes.length * 6) / 8)).map((_, index) => {
    const [at, used] = [Math.floor((index * 8) / 6), (index * 8) % 6]
    return ((sixes[at] ?? 0) << (2 + used)) | ((sixes[at + 1] ?? 0) >> (4 - used))
  })
}
