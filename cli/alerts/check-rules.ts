import type { AlertRules } from '../../dsl/alerts/rules.ts'
import { whyNotUnattended } from '../../dsl/alerts/unattended.ts'
import type { Catalogue } from '../../dsl/program/action-spec.ts'
import type { Program } from '../../dsl/program/program.ts'
import { suggest } from '../../dsl/util/near.ts'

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
      .map((problem) => `Rule ${index + 1}: ${problem}`),
  )
}

function inputProblems({ name, inputs: specs }: Program, given: object): readonly string[] {
  const unknown = Object.keys(given).filter((input) => !Object.hasOwn(specs, input))
  const missing = Object.entries(specs).filter(
    ([input, { required }]) => required && input !== 'cluster' && !Object.hasOwn(given, input),
  )
  return [
    ...unknown.map((input) => `${name} has no input "${input}". ${suggest(input, Object.keys(specs)) ?? ''}`),
    ...missing.map(([input]) => `${name} requires the input "${input}".`),
  ]
}
