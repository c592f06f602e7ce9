import type { Inventory } from '../../dsl/inventory/inventory.ts'
import type { InputSpec } from '../../dsl/program/input-spec.ts'
import type { Program } from '../../dsl/program/program.ts'
import { own } from '../../dsl/util/json.ts'
import { builtInKinds } from '../../dsl/systems.ts'

/** Finds the runbook that best matches a sentence, such as "move etcd-1 to h4". */

type Clusters = Readonly<Record<string, Pick<Inventory['clusters'][string], 'members' | 'spares'>>>

/** Maps common words to the terms used in the runbook library. */
const synonyms: Readonly<Record<string, string>> = {
  move: 'migrate',
  swap: 'replace',
  update: 'upgrade',
  bounce: 'restart',
  snapshot: 'backup',
  defrag: 'maintenance',
  defragment: 'maintenance',
  compact: 'maintenance',
  grow: 'expand',
  quorum: 'recover',
}

const wordsOf = (text: string): readonly string[] =>
  text
    .split(/[^\p{L}\d._-]+/u)
    .map((word) => word.replace(/\.$/, ''))
    .filter(Boolean)

function stemsOf(text: string): ReadonlySet<string> {
  const plain = text.toLowerCase().replace('back up', 'backup')
  const words = (plain.match(/\p{L}{3,}/gu) ?? []).filter((word) => !fillers.has(word))
  return new Set(words.map((word) => (own(synonyms, word) ?? word).replace(/(ing|ed|es|e|s|y)$/, '')))
}

const fillers = new Set([...builtInKinds, 'the', 'and', 'cluster', 'please'])

/**
 * Returns a command to copy, with `…` for inputs that the sentence does not specify, or undefined if no runbook name
 * matches.
 */
export function nearestCommand(
  said: string,
  programs: readonly Program[],
  clusters: Clusters,
): { readonly title: string; readonly command: string } | undefined {
  const [words, stems] = [wordsOf(said), stemsOf(said)]
  const all = Object.entries(clusters)
  const named = all.filter(([name]) => words.includes(name))
  const owning = all.filter(([, { members }]) => words.some((word) => Object.hasOwn(members, word)))
  const [cluster, { members = {}, spares = [] } = {}] =
    [named, owning, all].find(({ length }) => length === 1)?.[0] ?? []
  const hosts = new Set([...Object.values(members), ...spares])
  const valueOf = (name: string, { type }: InputSpec): string | undefined => {
    if (type === 'member') return words.find((word) => Object.hasOwn(members, word))
    if (type === 'host') return words.findLast((word) => hosts.has(word))
    return name === 'version' ? words.find((word) => /^\d+\.\d+\.\d+$/.test(word)) : undefined
  }
  const shared = (text: string) => [...stemsOf(text)].filter((stem) => stems.has(stem)).length
  const [best] = programs
    .filter(({ name }) => shared(name) > 0)
    .map((program) => {
      const { name, title, inputs } = program
      const given = Object.entries(inputs)
        .filter(([, spec]) => spec.type !== 'cluster' && spec.required && spec.default === undefined)
        .map(([input, spec]) => [input, valueOf(input, spec)] as const)
      const filled = given.filter(([, value]) => value !== undefined).length
      const score = 4 * shared(name) - stemsOf(name).size + shared(title) + 3 * filled - given.length
      return { program, given, score: words.includes(name) ? Infinity : score }
    })
    .toSorted((a, b) => b.score - a.score)
  if (best === undefined) return undefined
  const { name, title, inputs } = best.program
  const where = Object.hasOwn(inputs, 'cluster') ? [`on ${cluster ?? '…'}`] : []
  const given = best.given.map(([input, value = '…']) => `${input}=${value}`)
  return { title, command: ['run', name, ...where, ...given].join(' ') }
}
