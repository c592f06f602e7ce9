import type { AlertRules } from '../../dsl/alerts/rules.ts'
import { whyNotUnattended } from '../../dsl/alerts/unattended.ts'
import type { Catalogue } from '../../dsl/program/action-spec.ts'
import type { Program } from '../../dsl/program/program.ts'
import { suggest } from '../../dsl/util/near.ts'
import { checkInputs, inputProblemsText } from '../../dsl/program/inputs.ts'
import { permit, inspection, noInventory } from '../../dsl/policy/permit.ts'
import { governs, type Policy } from '../../dsl/policy/policy.ts'
import { fits } from '../../dsl/util/wildcard.ts'
import { own } from '../../dsl/util/json.ts'

/** Checks each rule against its runbooks. Returns one sentence per problem. */
export function ruleProblems(
  { rules }: AlertRules,
  programs: ReadonlyMap<string, Program>,
  catalogue: Catalogue,
): readonly string[] {
  return rules.flatMap(({ runbook, inputs = {}, unattended = [] }, index) =>
    [...new Set([...(runbook === undefined ? [] : [runbook]), ...unattended])]
      .flatMap((name): readonly string[] => {
        const program = programs.get(name)
        if (program === undefined)
          return [
            `Runbook "${name}" is unknown or invalid. ${suggest(name, programs.keys()) ?? ''} For custom runbooks, set QUORATE_RUNBOOKS here too.`,
          ]
        const why = unattended.includes(name) ? whyNotUnattended(program, catalogue) : undefined
        return [
          ...(why === undefined ? [] : [why]),
          ...(name === runbook ? inputProblems(program, inputs) : []),
        ]
      })
      .concat(whyUnreachable(rules, index))
      .map((problem) => `Rule ${index + 1}: ${problem}`),
  )
}

function inputProblems({ name, inputs: specs }: Program, given: object): readonly string[] {
  const unknown = Object.keys(given).filter((input) => !Object.hasOwn(specs, input))
  const missing = Object.entries(specs).filter(
    ([input, { required }]) => required && input !== 'cluster' && !Object.hasOwn(given, input),
  )
  const literals = Object.entries(given).flatMap(([input, value]) =>
    typeof value === 'object' || unknown.includes(input) ? [] : [[input, String(value)] as const],
  )
  const checked = checkInputs(specs, Object.fromEntries(literals))
  const invalid = checked.ok
    ? []
    : checked.problems.filter((one) => literals.some(([input]) => input === one.input))
  return [
    ...invalid.map((one) => inputProblemsText([one])),
    ...unknown.map((input) => `${name} has no input "${input}". ${suggest(input, Object.keys(specs)) ?? ''}`),
    ...missing.map(([input]) => `${name} requires the input "${input}".`),
  ]
}

function whyUnreachable(rules: AlertRules['rules'], index: number): readonly string[] {
  const later = rules[index]?.match ?? {}
  const first = rules.findIndex(({ match }) =>
    Object.entries(match).every(
      ([label, pattern]) => Object.hasOwn(later, label) && fits(pattern, own(later, label) ?? ''),
    ),
  )
  return first >= 0 && first < index
    ? [`It never applies, because rule ${first + 1} matches all its alerts first. Move it up.`]
    : []
}

/** Returns one sentence for each rule that the policy allows on no cluster. */
export function blockedRules({ rules }: AlertRules, policy: Policy | undefined): readonly string[] {
  if (!governs(policy)) return []
  return rules.flatMap(({ runbook: proposed, unattended = [] }, index) => {
    const needs = [
      ...[inspection, ...unattended].map((name) => ['run', name] as const),
      ...(proposed ? [['plan', proposed] as const] : []),
    ]
    const refusal = needs
      .map(([ability, runbook]) =>
        permit(policy, { standing: 'alert', ability, target: { runbook } }, noInventory),
      )
      .find((one) => !one.ok)
    return refusal ? `Alert rule ${index + 1}: ${refusal.why}` : []
  })
}
