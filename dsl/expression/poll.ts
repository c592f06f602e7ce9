import { orElse } from '../util/attempt.ts'
import { elapsed } from '../util/duration.ts'
import { ExpressionError, holds } from './expression.ts'
import { type Json, recordOf } from '../util/json.ts'
import type { Expression } from '../program/program.ts'
import { shortened } from '../util/text.ts'

/** The condition of a gate and its timing. */
export interface PollCondition {
  readonly until: Expression
  /** The variables that `until` reads, except `gate`. */
  readonly scope: Readonly<Record<string, Json>>
  readonly everyMs: number
  readonly stableMs: number
  readonly timeoutMs: number
}

/** Callbacks that `poll` uses to call the action and to wait. */
export interface PollHandlers {
  /** Calls the action once, with a timeout in milliseconds. */
  readonly look: (timeoutMs: number) => Promise<Json>
  readonly now: () => number
  /** Waits until the next call. Throws to cancel the gate. */
  readonly pause: (ms: number) => Promise<void>
  /** True if an error from `look` is transient. */
  readonly passing: (error: unknown) => error is Error
  /** `holds` means that the condition is true and the gate is waiting for it to stay true long enough. */
  readonly onProgress: (text: string, holds: boolean) => void
  /** Creates the error for a timeout. */
  readonly closed: (message: string) => Error
}

/**
 * Calls the action until the condition has stayed true for `stableMs`, and returns the last output. That period is
 * measured from the first response to the start of the last call, because the state during a call is unknown.
 * Transient errors and expression errors count as false. Throws the error from `closed` on timeout, and rethrows
 * other errors immediately.
 */
export async function poll(gate: PollCondition, handlers: PollHandlers): Promise<Json> {
  const { now, pause, onProgress, closed } = handlers
  const endMs = now() + gate.timeoutMs
  let heldSinceMs: number | undefined
  let before: LookResult | undefined
  for (;;) {
    const calledMs = now()
    const seen = await lookOnce(gate, handlers, endMs - calledMs)
    heldSinceMs = seen.held ? (heldSinceMs ?? now()) : undefined
    const heldMs = Math.max(0, calledMs - (heldSinceMs ?? calledMs))
    if (seen.held && heldMs >= gate.stableMs) return seen.output
    onProgress(seen.held ? `true for ${elapsed(heldMs)} of ${elapsed(gate.stableMs)}` : seen.why, seen.held)
    // If the gate's timeout aborted the last call, the previous response is more useful than the abort error.
    const cutShort = !seen.held && seen.failed === true && now() + EARLY_MS >= endMs
    if (now() + gate.everyMs > endMs) throw closed(whyClosed(gate, cutShort ? (before ?? seen) : seen))
    before = seen
    await pause(gate.everyMs)
  }
}

/** A timer can fire slightly early, because it uses a different clock than `now`. Source: nodejs/node#26578. */
const EARLY_MS = 10

type LookResult =
  | { readonly held: true; readonly output: Json }
  /** `failed`: the call or the expression failed. */
  | { readonly held: false; readonly why: string; readonly failed?: true; readonly output?: Json }

async function lookOnce(
  gate: PollCondition,
  { look, passing }: PollHandlers,
  leftMs: number,
): Promise<LookResult> {
  try {
    const output = await look(leftMs)
    return holds(gate.until, { ...gate.scope, gate: output })
      ? { held: true, output }
      : { held: false, why: described(output), output }
  } catch (error) {
    if (error instanceof ExpressionError || passing(error))
      return { held: false, why: error.message, failed: true }
    throw error
  }
}

function whyClosed({ until, scope, timeoutMs, stableMs }: PollCondition, seen: LookResult): string {
  const limit = `within ${timeoutMs / 1000} s`
  if (seen.held)
    return `"${until.source}" was true at the last check, but was not stable for ${stableMs / 1000} s ${limit}.`
  const isLong = until.source.length > longestQuoted && seen.output !== undefined
  const unmet = isLong ? firstFalse(until, { ...scope, gate: seen.output }) : until.source
  return `"${unmet}" did not become true ${limit}. Last result: ${seen.why}`
}

const longestQuoted = 120

/** Returns the first false operand of a top-level `&&` chain. Returns the whole condition if there is no such chain. */
function firstFalse(condition: Expression, scope: PollCondition['scope']): string {
  const parts = ['']
  let depth = 0
  for (const [token] of condition.source.matchAll(/"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|&&|\|\||[^]/g)) {
    depth += Number('([{'.includes(token)) - Number(')]}'.includes(token))
    if (depth === 0 && (token === '||' || token === '?')) return condition.source
    if (depth === 0 && token === '&&') parts.push('')
    else parts.push(`${parts.pop()}${token}`)
  }
  const isFalse = (source: string) => !holds({ ...condition, source }, scope)
  return orElse(() => parts.find(isFalse)?.trim()) ?? condition.source
}

/** Returns the problems listed in an output. Without any, describes its members, or else returns it as JSON. */
function described(output: Json): string {
  const { problems, members } = recordOf(output)
  if (Array.isArray(problems) && problems.length > 0) return problems.join(' ')
  const lines = Array.isArray(members) ? members.map(describeMember) : []
  return shortened(lines.length > 0 && lines.every(Boolean) ? lines.join(' ') : JSON.stringify(output), 800)
}

/** Returns "" for a value that is not the status of a member. */
function describeMember(member: unknown): string {
  const { name, host, version, healthy } = recordOf(member)
  if (typeof name !== 'string' || typeof host !== 'string' || typeof version !== 'string') return ''
  return typeof healthy === 'boolean'
    ? `${name} (${version}) on ${host} is ${healthy ? '' : 'not '}healthy.`
    : ''
}
