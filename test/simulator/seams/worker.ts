import files from 'node:fs/promises'
import { z } from 'zod'
import { catalogue as library } from '../../../activities/catalogue.ts'
import { yes } from '../../../activities/common/answer.ts'
import { readText } from '../../../activities/common/text-file.ts'
import type { Action, BoundPrecondition } from '../../../activities/engine/action/action.ts'
import type { Environment } from '../../../activities/engine/action/environment.ts'
import { unrecorded } from '../../../activities/engine/action/record.ts'
import { workerFiles } from '../../../activities/engine/execute/worker-files.ts'
import { etcdConnections, etcdPlugin } from '../../../activities/etcd/plugin.ts'
import type { Hosts } from '../../../activities/host/ssh/hosts.ts'
import type { RemoteHost } from '../../../activities/host/ssh/remote-host.ts'
import { canChange, savedCopyPath, shouldWriteFile } from '../../../activities/inventory/writable.ts'
import { readInventory } from '../../../dsl/inventory/inventory-file.ts'
import type { Inventory } from '../../../dsl/inventory/inventory.ts'
import type { Values } from '../../../dsl/util/json.ts'
import { readYaml } from '../../../dsl/yaml/read-yaml.ts'
import { messageOf } from '../../../dsl/util/text.ts'
import { compiledOnce } from '../../../worker/runbooks/compiled-once.ts'
import { reached } from '../coverage.ts'
import { ownRunbooks, readRunbooks } from '../../../worker/runbooks/runbooks.ts'
import type { WorkerParts } from '../../../worker/parts.ts'
import type { Patch } from '../series.ts'
import { addressOf, workDir } from '../world/world.ts'
import { simulatedPool } from './etcd.ts'
import { requireLockLeases } from './locks.ts'
// oxlint-disable-next-line import/no-unassigned-import -- installs its stand-ins
import './services.ts'
// oxlint-disable-next-line import/no-unassigned-import -- installs its stand-ins
import './recent.ts'
import { soundPreconditions } from './sound-hosts.ts'
import { logIn, outsideModel, remembered, stage, standIn } from './stand-in.ts'
import { type Input, scriptedPreconditions, transitions } from './transitions.ts'

/** A worker without Temporal, whose hosts and members are the world's. */

function simulated(action: Action): Action {
  const transition = transitions[action.name]
  const fields = Object.entries(action.input['properties'] as Record<string, { default?: unknown }>)
  const defaults = Object.fromEntries(fields.map(([name, field]) => [name, field.default]))
  const inputOf = (raw: unknown) => ({ ...defaults, ...(raw as Values) }) as Input
  const bound = (real: BoundPrecondition, raw: unknown): BoundPrecondition => {
    const { name } = real
    const check = scriptedPreconditions[`${action.name} ${name}`] ?? scriptedPreconditions[name]
    if (soundPreconditions.has(name)) return { name, check: async () => yes }
    return check ? { name, check: async (context) => check(inputOf(raw), context) } : real
  }
  const output = transition && z.fromJSONSchema(action.output)
  return {
    ...action,
    prepare(raw) {
      const real = action.prepare(raw)
      return {
        ...real,
        preconditions: (real.preconditions ?? []).map((one) => bound(one, raw)),
        ...(transition && { run: async (context) => output?.parse(await transition(inputOf(raw), context)) }),
      }
    },
    bindPrecondition(name, raw) {
      const real = action.bindPrecondition?.(name, raw)
      return real && bound(real, raw)
    },
  }
}

/** There is no shell. `true` only tests the login. */
const remoteHost = (name: string): RemoteHost => ({
  name,
  address: addressOf(name),
  workDir,
  async exec({ argv }) {
    if (argv.join() !== 'true') outsideModel(`the command ${argv.join(' ').slice(0, 60)}`)
    logIn({ name })
    return { code: 0, stdout: '', stderr: '' }
  },
  job: async (key) => outsideModel(`the job ${key}`),
})

const parsed = new Map<string, Inventory>()

export function inventoryNow(): Inventory {
  const { inventory: text } = stage.world
  return remembered(parsed, text, () => {
    const read = readInventory({ file: '/inventory.yaml', text, baseDirectory: '/', home: '/' })
    if (!read.ok) throw new Error(`The inventory is invalid: ${read.problems[0]?.message}\n${text}`)
    return read.value
  })
}

/** The outputs of the story's inspections, newest first, as the audit log has them. */
export const inspections: unknown[] = []

const hosts = { host: remoteHost } as Hosts

const environment: Environment = {
  inventory: async () => inventoryNow(),
  runs: {
    latest: async () => [...inspections.keys()].slice(0, 5).map(String),
    actionsOf: async (key) => [{ action: 'etcd.survey', output: inspections[Number(key)] }],
    open: async () => [],
    idOf: async () => undefined,
    originOf: async () => undefined,
  },
  record: unrecorded,
  hosts: () => hosts,
  etcd: simulatedPool,
  connections: [etcdConnections(simulatedPool)],
  http: () => outsideModel('HTTP'),
  kinds: () => new Map([['etcd', () => etcdPlugin.kind ?? outsideModel('a kind')]]),
  close: async () => undefined,
}

export const worker = {
  environment,
  catalogue: new Map([...library].map(([name, action]) => [name, simulated(action)])),
  runbooks: [],
} as Partial<WorkerParts> as WorkerParts

/** Reads the library, and then takes the worker's own disk away. */
export async function startWorker(patches: readonly Patch[]): Promise<void> {
  const sources = (await readRunbooks([ownRunbooks()])).map((source) => {
    const own = patches.filter(({ file }) => source.file.endsWith(file))
    return {
      ...source,
      text: own.reduce((text, { find, replace }) => text.split(find).join(replace), source.text),
    }
  })
  const compile: typeof compiledOnce = standIn(compiledOnce, (...given) => {
    try {
      return compile(...given)
    } catch (error) {
      stage.gaps.push(new Error(`The runbook ${given[0]} does not compile:\n${messageOf(error)}`))
      throw error
    }
  })
  for (const { file } of sources) {
    const [, name] = /(?:^|runbooks\/)(etcd-[\w-]+)\.yaml$/.exec(file) ?? []
    if (name) reached.runbooks[name] = 0
  }
  standIn(readRunbooks, async () => sources)
  requireLockLeases(environment)
  // An edit parses the same few inventories over and over.
  const documents = new Map<string, ReturnType<typeof readYaml>>()
  const parse: typeof readYaml = standIn(readYaml, (file, text) =>
    remembered(documents, file + text, () => parse(file, text)),
  )
  standIn(readText, async () => stage.world.inventory)
  standIn(canChange, async () => yes)
  standIn(shouldWriteFile, async () => true)
  standIn(savedCopyPath, async (file) => `${file}.before`)
  workerFiles.replace = async (_file, text) => void (stage.world.inventory = text)
  Object.assign(files, { readFile: () => Promise.reject(new Error('The worker has no files.')) })
}
