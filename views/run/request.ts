import { asText } from '../../dsl/expression/expression.ts'
import { identityText, type Person } from '../../dsl/policy/person.ts'
import type { InputSpec } from '../../dsl/program/input-spec.ts'
import { valueText } from '../../dsl/program/value-text.ts'
import { canonicalText } from '../../dsl/util/canonical.ts'
import { defined, type Json, own, type Values } from '../../dsl/util/json.ts'
import { countOf, oneLine } from '../../dsl/util/text.ts'
import type { RequestSummary } from '../../workflows/contract/ports.ts'
import { item, type Line, linesOf, rowsOf, text, toned, withinRows } from './lines.ts'

/** Describes the request that a question belongs to. */

interface Start extends Person {
  readonly program: { readonly name: string; readonly inputs: Readonly<Record<string, InputSpec>> }
  readonly inputs: Values
  readonly cluster?: string | undefined
  readonly reason?: string | undefined
}

const longestValue = 4000

/** Omits the inputs that have their default values, and the one that names the cluster. */
export function requestOf({ program, inputs, by, signer, cluster, reason }: Start): RequestSummary {
  // The audit log does not keep the order of the inputs, and all views must show the same ones.
  const sorted = Object.entries(inputs).toSorted(([a], [b]) => (a < b ? -1 : 1))
  const given = sorted.flatMap(([name, value]) => {
    const spec = own(program.inputs, name)
    const isDefault = canonicalText([value]) === canonicalText([spec?.default ?? null])
    return isDefault || (spec?.type === 'cluster' && value === cluster)
      ? []
      : [[name, inputText(value, spec)] as const]
  })
  const optional = defined({ signer, cluster, reason: reason || undefined })
  return { runbook: program.name, by, ...optional, inputs: Object.fromEntries(given) }
}

function inputText(value: Json, spec: InputSpec | undefined): string {
  const typed = Array.isArray(value) && spec?.type === 'list' ? value.map(asText).join(',') : value
  const written = typed === '' ? '""' : valueText(typed, spec?.type)
  const more = written.length - longestValue
  if (more <= 0) return written
  return `${written.slice(0, longestValue)}… (${countOf(more, 'more character')} in \`quorate show --json\`)`
}

/** The most rows of a phone screen for the reason, and for the inputs. */
const rowsEach = 3

/** Returns the request in a few rows, and in full. `isCut` is true if the short form lacks anything. */
export function requestLines(request: RequestSummary) {
  const { runbook, cluster, reason, source } = request
  const who = `${identityText(request)} asks to run ${runbook}${cluster === undefined ? '' : ` on ${cluster}`}.`
  const why = reason === undefined ? undefined : `Reason: ${oneLine(reason, longestValue)}`
  const inputs = Object.entries(request.inputs).map(([name, value]) => `${name}=${value}`)
  const [briefWhy, briefInputs] = [why && withinRows(why, rowsEach), inputsWithinRows(inputs)]
  const doubt = source && doubts[source]
  return {
    short: linesOf(
      doubt !== undefined && toned('bad', doubt),
      text(who),
      briefWhy !== undefined && text(briefWhy),
      inputs.length > 0 && text(briefInputs),
    ),
    whole: linesOf(
      text(who),
      why !== undefined && text(why),
      inputs.map((input): Line => item(input)),
      (source === 'admission' || source === 'contradicted') &&
        text('This request was read from the audit log.'),
    ),
    isCut: briefWhy !== why || (inputs.length > 0 && briefInputs !== `Inputs: ${inputs.join(', ')}`),
  }
}

const doubts: Readonly<Partial<Record<NonNullable<RequestSummary['source']>, string>>> = {
  contradicted: 'WARNING: the run claims another request than the audit log has. Reject it.',
  unreadable: 'The audit log cannot be read, so this request is only what the run claims.',
}

/** Lists as many inputs as fit and counts the others. The first is shortened if necessary. */
function inputsWithinRows(inputs: readonly string[]): string {
  const line = (count: number) =>
    `Inputs: ${inputs.slice(0, count).join(', ')}${count < inputs.length ? ` and ${inputs.length - count} more` : ''}`
  let count = 1
  while (count < inputs.length && rowsOf(line(count + 1)) <= rowsEach) count++
  if (rowsOf(line(count)) <= rowsEach && !line(count).includes('\n')) return line(count)
  const others = inputs.length > 1 ? ` and ${inputs.length - 1} more` : ''
  return `${withinRows(`Inputs: ${inputs[0]}`, rowsEach)}${others}`
}
