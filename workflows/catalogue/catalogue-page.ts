import type { Inventory } from '../../dsl/inventory/inventory.ts'
import { startPage, type UiPaths, runsPage } from '../../views/pages/run-page.ts'
import { valueText } from '../../dsl/program/value-text.ts'
import type { Json, Program } from '../../dsl/program/program.ts'
import type { InputSpec } from '../../dsl/program/input-spec.ts'
import { optionsToFillIn, runOptionsKey } from '../../dsl/program/run-options.ts'
import { bySituation } from '../../dsl/program/situations.ts'
import { codeSpan, escaped, withFlagsAsCode } from '../interpreter/escaped.ts'
import { idPlaceholder } from './catalogue-links.ts'

export interface CatalogueContent {
  readonly programs: readonly Program[]
  readonly clusters: Inventory['clusters']
  /** What could not be read, as sentences. */
  readonly problems: readonly string[]
  readonly ui: UiPaths
  readonly recordUrl: string | undefined
}

/** Temporal refuses a signal above 2 MiB. A runbook takes about 1.5 kB. */
const [mostRunbooks, mostClusters] = [300, 300]

/** The catalogue as Markdown. Texts from runbooks and the inventory are escaped. */
export function cataloguePage({ programs, clusters, problems, ui, recordUrl }: CatalogueContent): string {
  const shown = programs.slice(0, mostRunbooks)
  const groups = bySituation(shown)
  const all = Object.values(clusters)
  const list = (query: string): string => `${runsPage(ui)}?query=${encoded(query)}`
  return [
    '# Quorate',
    [
      `[Runs that wait for a person](${list('`QuorateState`="waiting" AND `ExecutionStatus`="Running"')})`,
      `[All runs](${list('`QuorateRunbook` is not null')})`,
      ...(recordUrl === undefined ? [] : [`[The record](${recordUrl})`]),
    ].join(' · '),
    howTo,
    ...problems.map((problem) => `⚠ ${escaped(problem, 1000)}`),
    '## Clusters',
    items(all.slice(0, mostClusters).map(clusterText)),
    more(all.length - mostClusters, 'clusters'),
    '## Which runbook',
    items(
      groups.map(
        ([situation, some]) => `${escaped(situation)}: ${some.map(({ name }) => codeSpan(name)).join(', ')}`,
      ),
    ),
    more(programs.length - mostRunbooks, 'runbooks'),
    ...groups.flatMap(([situation, some]) => [
      `## ${escaped(situation)}`,
      ...some.flatMap((program) => entry(program, all[0], ui)),
    ]),
  ]
    .filter((part) => part !== '')
    .join('\n\n')
}

const howTo = `1. Find the runbook below, and copy its input.
2. Follow *Plan* to see what it would do, or *Start*. Paste the input into *Data*, and press *Start Workflow*. Put your name in \`by\` and your reason in \`reason\`. \`${runOptionsKey}\` also takes \`wait\`, \`probe\`, \`plan\` and \`override\`.
3. The tab *User Metadata* of the run shows its steps, what it asks and how to answer.`

const more = (count: number, what: string): string =>
  count > 0 ? `${count} more ${what} are not shown.` : ''

/** Parentheses would end the link. */
const encoded = (text: string): string =>
  encodeURIComponent(text).replaceAll('(', '%28').replaceAll(')', '%29')

/** The page is a narrow column, which has no room for tables. */
const items = (lines: readonly string[]): string => lines.map((line) => `- ${line}`).join('\n')

type Cluster = Inventory['clusters'][string]

function clusterText({ name, members, spares }: Cluster): string {
  const placed = Object.entries(members).map((pair) => pair.join(' on '))
  return `**${escaped(name)}**: ${escaped(placed.join(', '), 400)}. Free hosts: ${escaped(spares.join(', '), 400) || 'none'}.`
}

function inputText([name, spec]: readonly [string, InputSpec]): string {
  const preset = spec.default === undefined || spec.default === null ? '' : valueText(spec.default, spec.type)
  const facts = [
    spec.values?.join(' or ') ?? spec.type,
    preset && `default ${preset}`,
    spec.required && spec.default === undefined && 'required',
  ]
  return `${codeSpan(name)} (${escaped(facts.filter(Boolean).join(', '))}): ${withFlagsAsCode(escaped(spec.description, 400))}`
}

function entry(
  { name, title, description, inputs }: Program,
  cluster: Cluster | undefined,
  ui: UiPaths,
): readonly string[] {
  const required = Object.entries(inputs).filter(([, spec]) => spec.required && spec.default === undefined)
  const example = Object.fromEntries(required.map(([input, spec]) => [input, exampleOf(spec, cluster)]))
  const link = (type: string, id: string): string => `${startPage(ui, type, `${id}-`)}${idPlaceholder}`
  return [
    `### ${escaped(name)}`,
    `**${escaped(title)}**`,
    withFlagsAsCode(escaped(description, 1500)),
    items(Object.entries(inputs).map(inputText)),
    `[Start ${escaped(name)}](${link(name, name)}) with ${codeSpan(JSON.stringify({ ...example, ...optionsToFillIn }), 2000)}`,
    `[Plan ${escaped(name)}](${link('quoratePlan', `plan-${name}`)}) with ${codeSpan(JSON.stringify({ runbook: name, inputs: example }), 2000)}`,
  ]
}

/** A value of the right form. Only a cluster, a member and a free host are real ones. */
function exampleOf({ type, values, min }: InputSpec, cluster: Cluster | undefined): Json {
  const examples: Readonly<Partial<Record<InputSpec['type'], Json | undefined>>> = {
    cluster: cluster?.name,
    member: Object.keys(cluster?.members ?? {})[0],
    host: cluster?.spares[0],
    enum: values?.[0],
    integer: min ?? 1,
    boolean: false,
    duration: '1m',
    list: [],
  }
  return examples[type] ?? ''
}
