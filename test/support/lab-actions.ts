import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { catalogue } from '../../activities/catalogue.ts'
import type { Environment } from '../../activities/engine/action/environment.ts'
import { createEnvironment } from '../../activities/environment.ts'
import { executeAction } from '../../activities/engine/execute/execute.ts'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import { readInventory } from '../../dsl/inventory/inventory-file.ts'
import type { Json } from '../../dsl/program/program.ts'
import { createBinaryFinder, type EtcdMinor } from '../../lab/programs/binaries.ts'
import { type Lab, startProcessLab } from '../../lab/process.ts'
import { unrecorded } from '../../activities/engine/action/record.ts'

/** A process lab and its actions, which run as in a worker, but without Temporal. */
export interface LabActions {
  readonly lab: Lab
  readonly root: string
  readonly environment: Environment
  inventory(): Inventory
  /** Runs an action. Each call is a new step of the run, unless `as` names the step. */
  act(action: string, input?: Inputs, as?: Acting): Promise<Outputs>
  close(): Promise<void>
}

type Inputs = Readonly<Record<string, Json>>
// The catalogue test checks all outputs against their schemas.
// oxlint-disable-next-line typescript/no-explicit-any
type Outputs = Readonly<Record<string, any>>

interface Acting {
  /** True if the worker died during an earlier attempt. */
  readonly isRepeated?: boolean
  readonly isPlanned?: true
  readonly onProgress?: (progress: Json) => unknown
  readonly quorum?: 'kept' | 'lost'
  readonly run?: string
  readonly step?: string
  /** Cancels the action, as a worker does when it stops. */
  readonly signal?: AbortSignal
}

/** Returns a function that runs actions on the cluster `demo`. Each call is a new step, unless `as` names the step. */
export function actionRunner(environment: Environment) {
  let steps = 0
  return (action: string, input: Inputs = {}, as: Acting = {}): Promise<Json> => {
    const { quorum = 'kept', run = 'run', step = `step-${(steps += 1)}`, signal } = as
    const found = catalogue.get(action)
    if (!found) throw new Error(`There is no action ${action}.`)
    const cluster = 'demo'
    const identity = { id: run, key: run, runbook: 'test', hash: '', cluster }
    const request = { run: identity, step, with: { cluster, ...input }, undo: false, quorum }
    return executeAction(found, request, environment, {
      id: step,
      number: as.isRepeated ? 2 : 1,
      ...(as.isPlanned && { isPlanned: true }),
      signal: signal ?? new AbortController().signal,
      heartbeat: (progress) => void as.onProgress?.(progress),
    })
  }
}

/** Returns an environment that sends no further command once it has sent `count` that may change a host. */
export function diesAfterChange(environment: Environment, count: number): Environment {
  let changes = 0
  const connections = environment.connections.map((one): typeof one => ({
    ...one,
    prepareCommands: (bare, recording) =>
      one.prepareCommands(bare, (at) => async (sent) => {
        if (changes >= count) throw new Error('The worker has died.')
        if (sent.kind === 'job' || sent.reads !== true) changes++
        const recorded = await recording(at)?.(sent)
        return async (outcome) => recorded?.(outcome)
      }),
  }))
  return { ...environment, connections }
}

export async function startLabActions(options: {
  readonly minor?: EtcdMinor
  /** The name of the cluster. `act` works only with the default, `demo`. */
  readonly cluster?: string
  readonly members?: number
  readonly spares?: number
  /** Additional variables for the members, such as `ETCD_QUOTA_BACKEND_BYTES`. */
  readonly environment?: Readonly<Record<string, string>>
  /** Changes the text of the inventory each time it is read. */
  readonly inventory?: (text: string) => string
}): Promise<LabActions> {
  const { minor = '3.6', members = 3, spares = 1, environment: variables = {}, inventory: change } = options
  const root = mkdtempSync(join(tmpdir(), 'quorate-actions-'))
  const { etcd, etcdctl, etcdutl } = await createBinaryFinder().etcd(minor)
  const programs = { etcd, etcdctl, etcdutl }
  const lab = await startProcessLab({
    directory: join(root, 'lab'),
    programs,
    cluster: options.cluster ?? 'demo',
    members,
    spares,
    environment: variables,
  })
  return actionsOn(lab, root, change)
}

export function actionsOn(lab: Lab, root: string, change = (text: string) => text): LabActions {
  const inventory = (): Inventory => {
    const file = lab.inventory
    const text = change(readFileSync(file, 'utf8'))
    const read = readInventory({ file, text, baseDirectory: dirname(file), home: homedir() })
    if (!read.ok) throw new Error(JSON.stringify(read.problems))
    return read.value
  }
  const environment = createEnvironment({
    loadInventory: async () => inventory(),
    record: unrecorded,
    stateDirectory: join(root, 'state'),
    ssh: { reconnectMs: 3000 },
  })
  const runAction = actionRunner(environment)
  return {
    lab,
    root,
    environment,
    inventory,
    act: async (action, input, as) => (await runAction(action, input, as)) as Outputs,
    async close() {
      await environment.close()
      await lab.stop()
      rmSync(root, { recursive: true, force: true })
    },
  }
}
