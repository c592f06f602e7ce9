import { functionGroups } from '../../dsl/expression/functions/all.ts'
import { shownSignatures, type FunctionSpec } from '../../dsl/expression/functions/function-spec.ts'
import { charactersPerStep, limits } from '../../dsl/expression/functions/work.ts'
import { grouped } from '../../dsl/util/duration.ts'

/** Renders docs/reference/functions.md. */
export function functionsPage(): string {
  const groups = Object.entries(functionGroups).flatMap(([title, specs]) => [
    `## ${title}`,
    specs.map(entry).join('\n'),
  ])
  return `${[
    '# Functions',
    'Generated from `dsl/expression/functions/`. Do not edit this page.',
    'This page lists every function available in [expressions](language.md#expressions). `T`, `K` and `V` stand for any type, and `dyn` for any value.',
    ...groups,
    '## Limits',
    'All runs on a worker share one thread, so the cost of each expression is limited. An expression that exceeds a limit fails its step. The result is the same on every machine and in every replay.',
    [
      `- An evaluation can take at most ${grouped(limits.steps)} steps. One step is an operator in one loop iteration, an item that is copied or compared, or ${charactersPerStep} characters. A function call costs at least 15 steps.`,
      `- The values it reads, any list it creates and its result can each have at most ${grouped(limits.parts)} elements. The values it reads can be nested at most ${limits.depth} levels deep.`,
      `- Its result and any string it creates can have at most ${grouped(limits.characters)} characters.`,
    ].join('\n'),
  ].join('\n\n')}\n`
}

function entry(spec: FunctionSpec): string {
  const signatures = shownSignatures(spec).map((signature) => `**\`${signature}\`**`)
  const examples = spec.examples.map(([source, value]) => `  - \`${source}\` is \`${JSON.stringify(value)}\``)
  return [`- ${signatures.join(', ')}. ${spec.does}`, ...examples].join('\n')
}
