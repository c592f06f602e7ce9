import { functionGroups } from '../../dsl/expression/functions/all.ts'
import { shownSignatures, type FunctionSpec } from '../../dsl/expression/functions/function-spec.ts'
import { charactersPerStep, grouped, limits } from '../../dsl/expression/functions/work.ts'

/** The page docs/functions.md. */
export function functionsPage(): string {
  const groups = Object.entries(functionGroups).flatMap(([title, specs]) => [
    `## ${title}`,
    specs.map(entry).join('\n'),
  ])
  return `${[
    '# Functions',
    'Generated from `dsl/expression/functions/`. Do not edit this page.',
    'These are all functions of [expressions](language.md#expressions). `T`, `K` and `V` stand for any type, and `dyn` for any value.',
    ...groups,
    '## Limits',
    'All runs of a worker share one thread, so the work of an expression is counted. An expression that exceeds a limit fails its step, on every machine and in every replay alike.',
    [
      `- An evaluation takes at most ${grouped(limits.steps)} steps. A step is an operator in one round of a loop, an item that is copied or compared, or ${charactersPerStep} characters. A call takes 15 or more.`,
      `- The values that it reads, a list that it makes, and its result have at most ${grouped(limits.parts)} parts each. What it reads is nested at most ${limits.depth} deep.`,
      `- A text that it makes, and its result, have at most ${grouped(limits.characters)} characters.`,
    ].join('\n'),
  ].join('\n\n')}\n`
}

function entry(spec: FunctionSpec): string {
  const signatures = shownSignatures(spec).map((signature) => `**\`${signature}\`**`)
  const examples = spec.examples.map(([source, value]) => `  - \`${source}\` is \`${JSON.stringify(value)}\``)
  return [`- ${signatures.join(', ')}. ${spec.does}`, ...examples].join('\n')
}
