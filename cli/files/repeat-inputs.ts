import { secrets } from '../../activities/common/redact/secrets.ts'
import { isRedacted } from '../../dsl/util/secret-shapes.ts'
import { asText } from '../../dsl/expression/expression.ts'
import { unrepeatableInputs } from '../../dsl/program/approving-inputs.ts'
import type { InputSpec } from '../../dsl/program/input-spec.ts'
import { checkValue } from '../../dsl/program/inputs.ts'
import type { Program } from '../../dsl/program/program.ts'
import { valueText } from '../../dsl/program/value-text.ts'
import { quotedWord } from '../../dsl/util/argv-text.ts'
import { canonicalText } from '../../dsl/util/canonical.ts'
import { isJsonList, isJsonMap, type Json, own, type Values } from '../../dsl/util/json.ts'
import { present, shortened } from '../../dsl/util/text.ts'
import { UsageError } from '../command.ts'
import type { PastRun } from '../past-run.ts'
import { alignedLine } from '../view/terminal.ts'

/**
 * Returns the inputs for a run of `program` that is like an earlier one, and the lines that tell the user so. `given`
 * takes precedence. Throws `UsageError` for an input that must not or cannot be repeated: leaving it out would start
 * something that the user has not asked for either.
 */
export function repeatInputs(past: PastRun, program: Program, given: Values) {
  const before = past.program?.inputs ?? {}
  const repeated = Object.entries(past.inputs).flatMap(([name, value]) => {
    const [was, spec] = [own(before, name), own(program.inputs, name)]
    // A default that has changed since then is repeated too, but only for the same input of the same runbook.
    const wasChosen = !isDefault(value, was) || (spec !== undefined && past.runbook === program.name)
    if (Object.hasOwn(given, name) || value === null || !wasChosen) return []
    // A duration must not become an integer of milliseconds.
    const typed = was && spec && was.type !== spec.type ? typedText(value, was) : value
    return spec && isDefault(typed, spec) ? [] : [[name, typed] as const]
  })
  const flagOf = ([name, value]: readonly [string, Json]): string => {
    const text = typedText(
      secrets.json({ [name]: value })[name] ?? null,
      own(program.inputs, name) ?? own(before, name),
    )
    return name === 'cluster'
      ? `-c ${quotedWord(text)}`
      : `-i ${quotedWord(`${name}=${shortened(text, longestShown)}`)}`
  }
  const inputs = { ...Object.fromEntries(repeated), ...given }
  const known = Object.entries(inputs).filter(([name]) => Object.hasOwn(program.inputs, name))
  const words = [program.name, ...known.map(flagOf)].join(' ')
  const once = new Set([program, past.program ?? program].flatMap(unrepeatableInputs))
  const problems = repeated.flatMap(([name, value]) => {
    const [spec, had] = [own(program.inputs, name), flagOf([name, value])]
    if (spec === undefined)
      return [`${had}: ${program.name} has no such input. To do without it, replace --like with: ${words}`]
    if (isRedacted(value)) return [`${name} is redacted in the audit log. Give it with -i ${name}=VALUE.`]
    if (!once.has(name)) return []
    const without = spec.default === undefined ? 'give another value' : `use ${flagOf([name, spec.default])}`
    return [
      `${had} approved or confirmed something for that run only. Add it if it holds again, or ${without}.`,
    ]
  })
  if (problems.length > 0) {
    const lines = [`Cannot repeat all inputs of ${past.id}:`, ...problems.map((line) => `  ${line}`)]
    throw new UsageError(`${lines.map(alignedLine).join('\n')}\nNothing was started.`)
  }
  const overrides = past.overrides.length > 0 && `Its --override ${past.overrides.join(',')} is not repeated.`
  return { inputs, lines: present([`Like ${past.id}: ${words}`, overrides]).map(alignedLine) }
}

const longestShown = 1000

function isDefault(value: Json, spec: InputSpec | undefined): boolean {
  const checked = spec && checkValue(spec, value)
  return checked?.ok === true && canonicalText([checked.value]) === canonicalText([spec?.default ?? null])
}

/** Formats a value as it is typed after `-i NAME=`. */
function typedText(value: Json, spec: InputSpec | undefined): string {
  if (isJsonList(value)) return value.map(asText).join(',')
  if (!isJsonMap(value)) return valueText(value, spec?.type)
  return Object.entries(value)
    .map(([key, one]) => `${key}=${asText(one)}`)
    .join(',')
}
