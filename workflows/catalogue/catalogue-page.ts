import type { Inventory } from '../../dsl/inventory/inventory.ts'
import { startPage, type UiPaths, runsPage, runsQuery, consolePage } from '../../views/pages/run-page.ts'
import type { Json, Program } from '../../dsl/program/program.ts'
import { expectedValue, type InputSpec } from '../../dsl/program/input-spec.ts'
import { optionsToFillIn } from '../../dsl/program/run-options.ts'
import type { ListedProgram } from '../../dsl/program/listing.ts'
import { type RunbookGroup, runbookGroups } from '../../views/runbook-groups.ts'
import { codeSpan, escaped } from '../interpreter/escaped.ts'
import { idPlaceholder } from './catalogue-links.ts'
import { countOf } from '../../dsl/util/text.ts'

export interface CatalogueContent {
  readonly programs: readonly ListedProgram[]
  readonly clusters: Inventory['clusters']
  /** Messages about anything that could not be read. */
  readonly problems: readonly string[]
  readonly ui: UiPaths
  readonly recordUrl: string | undefined
  readonly consoleUrl?: string | undefined
}

/** Limits the page size, because Temporal rejects signals larger than 2 MiB. Each runbook takes about 1 kB. */
const [mostRunbooks, mostClusters] = [300, 300]

/** Renders the catalogue as Markdown. Text from runbooks and the inventory is escaped. */
export function cataloguePage(content: CatalogueContent): string {
  const { programs, clusters, problems, ui, recordUrl, consoleUrl } = content
  const inOrder = runbookGroups(programs).flatMap(({ runbooks }) => runbooks)
  const groups = runbookGroups(inOrder.slice(0, mostRunbooks))
  const others = groups.filter(({ listed }) => listed !== 'first')
  const all = Object.values(clusters)
  const section = ({ title, runbooks }: RunbookGroup<Program>) => [
    `### ${escaped(title)}`,
    items(runbooks.map((program) => entry(program, all[0], ui, consoleUrl))),
  ]
  const list = (query: string): string => `${runsPage(ui)}?query=${encoded(query)}`
  return [
    '# Quorate',
    [
      ...(consoleUrl === undefined ? [] : [`[**Open the web console**](${consoleUrl})`]),
      `[Runs waiting for a decision](${list('`QuorateState`="waiting" AND `ExecutionStatus`="Running"')})`,
      `[All runs](${list(runsQuery(ui.taskQueue))})`,
      ...(recordUrl === undefined ? [] : [`[Audit log](${recordUrl})`]),
    ].join(' · '),
    howTo,
    ...problems.map((problem) => `⚠ ${escaped(problem, 1000)}`),
    ...groups.filter(({ listed }) => listed === 'first').flatMap(section),
    '## Clusters',
    items(all.slice(0, mostClusters).map(clusterText)),
    more(all.length - mostClusters, 'cluster'),
    ...(others.length > 0 ? ['## More runbooks', ...others.flatMap(section)] : []),
    more(programs.length - mostRunbooks, 'runbook'),
  ]
    .filter((part) => part !== '')
    .join('\n\n')
}

const howTo = `To start a runbook here, copy the input beside *Start* or *Plan*, click that link and paste the input into *Data*. Put your name in \`by\`. A run's *User Metadata* tab shows its question and steps. \`quorate docs NAME\` lists all inputs.`

const more = (count: number, noun: string): string =>
  count > 0 ? `${countOf(count, `more ${noun}`)} ${count === 1 ? 'is' : 'are'} not shown.` : ''

/** Encodes text for a URL, including parentheses, which would end a Markdown link. */
const encoded = (text: string): string =>
  encodeURIComponent(text).replaceAll('(', '%28').replaceAll(')', '%29')

/** Renders a list, because the page is too narrow for tables. */
const items = (lines: readonly string[]): string => lines.map((line) => `- ${line}`).join('\n')

type Cluster = Inventory['clusters'][string]

function clusterText({ name, members, spares }: Cluster): string {
  const placed = Object.entries(members).map((pair) => pair.join(' on '))
  return `**${escaped(name)}**: ${escaped(placed.join(', '), 400)}. Spare hosts: ${escaped(spares.join(', '), 400) || 'none'}.`
}

function entry(
  { name, title, inputs, effect }: Program,
  cluster: Cluster | undefined,
  ui: UiPaths,
  consoleUrl: string | undefined,
): string {
  const required = Object.entries(inputs).filter(([, spec]) => spec.required && spec.default === undefined)
  const example = Object.fromEntries(required.map(([input, spec]) => [input, exampleOf(spec, cluster)]))
  const link = (type: string, id: string): string => `${startPage(ui, type, `${id}-`)}${idPlaceholder}`
  const named =
    consoleUrl === undefined
      ? `**${escaped(name)}**`
      : `[**${escaped(name)}**](${consolePage(consoleUrl, 'runbooks', name)})`
  const blanks = required
    .filter(([input]) => ['""', '[]'].includes(JSON.stringify(example[input])))
    .map(([input, spec]) => `Fill in ${codeSpan(input)}: ${escaped(spec.description || expectedValue(spec))}`)
  const withInput = (input: object): string => `with ${codeSpan(JSON.stringify(input), 2000)}`
  // Two spaces end a line inside a list item.
  return [
    `${named}: ${escaped(title)}`,
    `[Start](${link(name, name)}) ${withInput({ ...example, ...(effect !== 'read' && optionsToFillIn) })}`,
    `[Plan](${link('quoratePlan', `plan-${name}`)}) ${withInput({ runbook: name, inputs: example })}`,
    ...blanks,
  ].join('  \n  ')
}

/** Returns an example value of the right type. Only cluster, member and spare host names are real. */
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
