import { outcomes } from '../audit/report/words.ts'
import { type ResolvedCommand, commonFlags } from './command.ts'
import { withConnection } from './connection.ts'
import { inventoryFile } from './files/inventory-file.ts'
import { loadLocalRunbook } from './files/runbook-files.ts'
import { withRecord } from './record.ts'

type Environment = NodeJS.ProcessEnv

/** Returns completions for the last of `words`. Never throws: a source that cannot be read yields no candidates. */
export async function complete(
  words: readonly string[],
  commands: readonly ResolvedCommand[],
  environment: Environment,
): Promise<readonly string[]> {
  const [before, begun] = [words.slice(0, -1), words.at(-1) ?? '']
  const candidates = await candidatesAfter(before, begun, commands, environment).catch(() => [])
  // Run IDs are user-chosen, so drop candidates with characters that the shell would interpret.
  return [...new Set(candidates)].filter((word) => word.startsWith(begun) && /^[\w@%+=:,./-]+$/.test(word))
}

async function candidatesAfter(
  before: readonly string[],
  begun: string,
  commands: readonly ResolvedCommand[],
  environment: Environment,
): Promise<readonly string[]> {
  const named = before[0] === 'help' ? before.slice(1) : before
  const nextWords = commands
    .map(({ name }) => name.split(' '))
    .flatMap((name) =>
      named.every((word, at) => name[at] === word) ? name.slice(named.length, named.length + 1) : [],
    )
  const command = commands.findLast(({ name }) => `${before.join(' ')} `.startsWith(`${name} `))
  if (nextWords.length > 0 || command === undefined) return nextWords
  const specs = { ...command.flags, ...commonFlags }
  const flagOf = (word = '') =>
    Object.entries(specs).find(([name, { short }]) => word === `--${name}` || word === `-${short}`)
  const rest = before.slice(command.name.split(' ').length)
  const given = rest.filter(
    (word, at) => !word.startsWith('-') && flagOf(rest[at - 1])?.[1].type !== 'string',
  )
  const [flag = '', spec] = flagOf(rest.at(-1)) ?? []
  if (spec?.type === 'string') {
    const cluster = rest[rest.findIndex((word) => flagOf(word)?.[0] === 'cluster') + 1] ?? ''
    if (flag === 'input') return inputWords(given[0] ?? '', begun, cluster, environment)
    if (['cluster', 'clusters', 'canary'].includes(flag)) return Object.keys(await clustersIn(environment))
    if (flag === 'outcome') return Object.keys(outcomes)
    if (flag === 'runbook') return runbookNames(environment)
    if (spec.value === 'RUN') return runIds({}, environment)
    return spec.value?.includes('|') ? spec.value.split('|') : []
  }
  if (begun.startsWith('-')) return Object.keys(specs).map((name) => `--${name}`)
  return given.length === 0 ? firstArguments(command, environment) : []
}

async function firstArguments(
  { name, usage }: ResolvedCommand,
  environment: Environment,
): Promise<readonly string[]> {
  const first = /^\[?([\w|]+)/.exec(usage)?.[1] ?? ''
  if (first === 'RUNBOOK' || name === 'runbooks') return runbookNames(environment)
  if (first !== 'RUN') return first.includes('|') ? first.split('|') : []
  if (name.startsWith('audit ') || name === 'logs')
    return withRecord({ environment }, async (store) =>
      (await store.runs({ limit: 50 })).runs.map(({ workflow }) => workflow),
    )
  return runIds(name === 'show' || name === 'watch' ? {} : { open: true }, environment)
}

async function runIds(
  open: { readonly open?: boolean },
  environment: Environment,
): Promise<readonly string[]> {
  const { listRuns } = await import('../client/run.ts')
  return withConnection({ environment }, async (connection) =>
    (await listRuns(connection, open)).map(({ id }) => id),
  )
}

const runbookNames = async (environment: Environment): Promise<readonly string[]> =>
  (await loadLocalRunbook('', environment)).names

async function inventoryIn(environment: Environment) {
  const { loadInventory } = await import('../worker/inventory/inventory.ts')
  return loadInventory(inventoryFile(undefined, environment))
}

const clustersIn = async (environment: Environment) => (await inventoryIn(environment)).clusters

/** Completes a host selection after its last comma. */
async function selectionWords(begun: string, environment: Environment): Promise<readonly string[]> {
  const { hosts, groups = {} } = await inventoryIn(environment)
  const before = begun.slice(0, Math.max(begun.indexOf('='), begun.lastIndexOf(',')) + 1)
  return [...Object.keys(groups), ...Object.keys(hosts)].map((name) => `${before}${name}`)
}

/** Completes `NAME=`, or `NAME=VALUE` once the name has been typed. */
async function inputWords(
  runbook: string,
  begun: string,
  cluster: string,
  environment: Environment,
): Promise<readonly string[]> {
  const { compiled } = (await loadLocalRunbook(runbook, environment)).found ?? {}
  const inputs = compiled?.ok ? compiled.value.inputs : {}
  if (!begun.includes('='))
    return Object.keys(inputs)
      .filter((name) => name !== 'cluster')
      .map((name) => `${name}=`)
  const [name = ''] = begun.split('=')
  const { type, values = type === 'boolean' ? ['true', 'false'] : [] } = inputs[name] ?? {}
  if (type === 'hosts') return selectionWords(begun, environment)
  const clusters = type === 'member' || type === 'host' ? Object.values(await clustersIn(environment)) : []
  const chosen = clusters.filter((one) => one.name === cluster)
  const names = (chosen.length > 0 ? chosen : clusters).flatMap(({ members, spares }) =>
    type === 'member' ? Object.keys(members) : [...spares, ...Object.values(members)],
  )
  return [...values, ...names].map((value) => `${name}=${value}`)
}
