import { hostname } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { Client } from '@temporalio/client'
import { NativeConnection, Runtime, Worker } from '@temporalio/worker'
import { catalogue } from '../activities/catalogue.ts'
import { proxyOption } from './settings/temporal-proxy.ts'
import { allowedAddresses } from '../activities/common/http/allowed.ts'
import { createEnvironment } from '../activities/environment.ts'
import { unmatchedTerms } from '../dsl/policy/unmatched.ts'
import { policyWarnings } from '../dsl/policy/policy-warnings.ts'
import { packageVersion } from '../activities/common/package-root.ts'
import { temporalRefusal } from '../dsl/util/temporal-refusal.ts'
import { workerIdentity } from '../dsl/util/worker-identity.ts'
import { secretLocations, tooOpenRemedy, whyTooOpen } from './settings/secret-files.ts'
import { keepCatalogue } from './runbooks/keep-catalogue.ts'
import { createActivities } from './steps/activities.ts'
import { loadAlertRules } from './alerts/alert-rules.ts'
import { loadWorkflowBundle } from './workflow-bundle.ts'
import { type Channels, readChannels } from './notifications/channels.ts'
import { startCollecting } from './record/collecting.ts'
import type { Configuration, TemporalSettings, WorkerVariables } from './settings/configuration.ts'
import { keepContinuousBackups } from './steps/continuous-backup.ts'
import { Followers } from './steps/followers.ts'
import { keepFencingReturned } from './steps/left-out-hosts.ts'
import { openLock, ownLocks } from './locks/holder.ts'
import { loadInventory } from './inventory/inventory.ts'
import { keepDroppingOutdated } from './inventory/drop-outdated.ts'
import { shareInventory } from './inventory/shared.ts'
import { learnChannels, learnInventory } from './settings/known-secrets.ts'
import { installationKey } from './locks/cluster-marks.ts'
import { LockLeases } from './locks/marks.ts'
import { type OpenRecord, openRecord } from './record/open-record.ts'
import { keepPolicy, loadPolicy } from './settings/policy.ts'
import type { Policy } from '../dsl/policy/policy.ts'
import { type Authority, ownersInForce } from './admission/authority.ts'
import { Gate } from './admission/gate.ts'
import { Ledger } from './admission/ledger.ts'
import { ownRunbooks } from './runbooks/runbooks.ts'
import { reporter } from './repeat.ts'
import { searchAttributes } from './monitoring/search-attributes.ts'
import { serveOwn } from './runbooks/serve-own.ts'
import { Silences } from './alerts/silences.ts'
import { withResponseTimeout } from './monitoring/answer-within.ts'
import { handBack } from './steps/hand-back.ts'
import { temporalLogger, type WorkerLog } from './monitoring/log.ts'
import { findMembersDown, readTakedowns } from './steps/members-down.ts'
import { logEvents, logRunEnd, logSteps } from './monitoring/run-log.ts'
import { createStopping } from './stopping.ts'
import type { Watching } from './monitoring/watching.ts'
import { workflowTime } from './settings/workflow-time.ts'
import { messageOf } from '../dsl/util/text.ts'
import { readOwnRecovery } from './record/own-recovery.ts'
import { recordedRuns } from './record/recorded-runs.ts'
import type { WorkerParts } from './parts.ts'
import { keepCheckingSchedules } from './monitoring/missed-schedules.ts'
import { oldWorkers, otherOwners, refuseWorkers } from './other-workers.ts'
import { chooseOwners } from './admission/choose-owners.ts'
import type { Owners } from './admission/owners.ts'
import { identifiesCallers } from '../dsl/policy/owner.ts'
import { takesNoCommand } from './start/load.ts'

/** Temporal is unreachable. The message includes the address and what to do next. */
export class UnreachableError extends Error {
  override readonly name = 'UnreachableError'
}

export type RunningWorker = Awaited<ReturnType<typeof serve>>

/**
 * Starts a worker and returns once it is polling. Throws `UnreachableError`, `InputError` for an invalid inventory,
 * policy or channel, and `StoreError` if the audit log cannot be written. The caller handles signals. A
 * process can call this only once, because it installs Temporal's runtime.
 */
export async function startWorker(
  configuration: Configuration,
  variables: WorkerVariables,
  log: WorkerLog,
  watching?: Watching,
): Promise<RunningWorker> {
  const say = (line: string): void => log('warn', line)
  const inventory = await loadInventory(configuration.inventory)
  const policy = await loadPolicy(configuration.policy)
  policyWarnings(policy).forEach(say)
  for (const { message } of unmatchedTerms(policy, inventory)) say(`WARNING: ${message}`)
  await loadAlertRules(configuration.alerts)
  const places = secretLocations(variables, inventory, await channelsOf(configuration))
  for (const why of places.flatMap((place) => whyTooOpen(place) ?? [])) say(`${why} ${tooOpenRemedy}`)
  Runtime.install({
    logger: temporalLogger(log),
    shutdownSignals: [],
    telemetryOptions: { logging: { filter: 'ERROR', forward: {} } },
  })
  const connection = await connect(configuration.temporal)
  try {
    const audience = { namespace: configuration.temporal.namespace, taskQueue: configuration.taskQueue }
    await refuseWorkers(connection, audience, oldWorkers, say)
    const record = await openRecord(configuration, say, watching?.record)
    try {
      const owners = await chooseOwners(configuration, variables, { audience, record, policy, log })
      const { group } = ownersInForce({ owners }, policy) ?? {}
      if (group !== undefined) await refuseWorkers(connection, audience, otherOwners(group), say)
      return await serve(configuration, { connection, record, policy, owners, say, log, watching })
    } catch (error) {
      await record.close()
      throw error
    }
  } catch (error) {
    await connection.close()
    throw error
  }
}

interface Serving {
  readonly connection: NativeConnection
  readonly record: OpenRecord
  readonly policy: Policy | undefined
  readonly owners: Owners | undefined
  readonly say: (line: string) => void
  readonly log: WorkerLog
  readonly watching: Watching | undefined
}

async function serve(
  configuration: Configuration,
  { connection, record, policy, owners, say, log, watching }: Serving,
) {
  const { temporal, taskQueue, heartbeatTimeoutMs, uiUrl = '', recordUrl, consoleUrl } = configuration
  const { namespace } = temporal
  const own = serveOwn(configuration.actions, catalogue, say)
  const archive = () => record.archive()
  const current = shareInventory({ ...configuration, archive, say })
  const plain = createEnvironment({
    kinds: () => own().kinds,
    loadInventory: async () => learnInventory(await current.load()),
    shared: current,
    runs: recordedRuns(archive),
    stateDirectory: configuration.stateDirectory,
    isWorkerTemporary: configuration.isTemporary,
    record: logEvents(record.port, log),
    http: allowedAddresses(configuration.http),
  })
  const environment: typeof plain = watching
    ? { ...plain, hosts: (current) => watching.hosts(plain.hosts(current)) }
    : plain
  const inventory = () => environment.inventory()
  const client = new Client({ connection, namespace })
  const runbooks = [ownRunbooks(), ...configuration.runbooks]
  const authority: Authority = {
    client,
    audience: { namespace, taskQueue },
    stateDirectory: configuration.stateDirectory,
    ledger: new Ledger(record, configuration.breakGlass !== undefined),
    inventory,
    policy: keepPolicy(configuration.policy, policy),
    owners,
    takesNoCommand: (runbook) => takesNoCommand(runbook, runbooks, own().actions),
  }
  const gate = new Gate(authority, say)
  const marks = new LockLeases(
    environment,
    ownLocks(client, taskQueue, (key, cluster) => gate.mayMark(key, cluster)),
    configuration.isTemporary ? undefined : installationKey(configuration.stateDirectory),
  )
  const attributes = searchAttributes(connection, temporal)
  const [advice, codePath] = await Promise.all([attributes.register(), loadWorkflowBundle()])
  const parts: WorkerParts = {
    client,
    taskQueue,
    environment,
    catalogue: own().actions,
    readCatalogue: () => own().actions,
    runbooks,
    policy: () => loadPolicy(configuration.policy),
    authority,
    gate,
    heartbeatTimeoutMs,
    attributes: () => attributes.known(),
    channels: () => channelsOf(configuration),
    remindAfterMs: configuration.remindAfterMs,
    ui: { base: uiUrl, namespace, taskQueue },
    recordUrl,
    consoleUrl,
    say,
  }
  const silences = configuration.alerts === undefined ? [] : [new Silences(parts, configuration.alerts)]
  const stopping = createStopping({
    waitMs: configuration.stopWaitMs,
    takedowns: (ofWorker) =>
      withResponseTimeout(10_000, async () => readTakedowns(await archive())).then(
        (recorded) => (configuration.breakGlass === undefined ? recorded : [...recorded, ...ofWorker]),
        () => ofWorker,
      ),
    stillDown: (takedowns) => findMembersDown(takedowns, parts),
    inventory,
    handBack,
    log,
  })
  const followers = new Followers(parts)
  const worker = await Worker.create({
    connection,
    namespace,
    taskQueue,
    identity: workerIdentity(process.pid, hostname(), packageVersion(), {
      hasPolicy: policy !== undefined,
      owner: ownersInForce(authority, policy),
      trustsEveryone: configuration.trust === 'everyone' && !identifiesCallers(policy),
    }),
    workflowBundle: { codePath },
    activities: createActivities({
      ...parts,
      storeChanges: async (cluster) => (configuration.continuousBackup ? followers.take(cluster) : undefined),
      marks,
      hooks: [
        stopping.hook,
        logSteps(log),
        ...(watching ? [watching.steps] : []),
        ...silences.map(({ hook }) => hook),
      ],
      recovery: async (key) => readOwnRecovery(client, await archive(), key),
    }),
    // After this timeout, the runs of a killed worker move to another worker.
    stickyQueueScheduleToStartTimeout: '2s',
    ...workflowTime,
    shutdownGraceTime: '2s',
    // Progress and cancellations arrive within a second.
    maxHeartbeatThrottleInterval: '1s',
    shutdownForceTime: '15s',
  })
  await watching?.polling(parts, archive)
  const collecting = startCollecting(configuration, parts, record, (row) => logRunEnd(row, log))
  const keepers = [followers, marks.keep(), ...silences.map((one) => one.keep()), keepCatalogue(parts)]
  if (!configuration.isTemporary) keepers.push(keepFencingReturned(parts))
  const isLocked = async (cluster: string) => (await openLock(client, { cluster })) !== undefined
  keepers.push(keepDroppingOutdated({ inventory: configuration.inventory, archive, say, isLocked }))
  if (watching || configuration.notify !== undefined)
    keepers.push(keepCheckingSchedules(parts, (all) => watching?.schedules(all)))
  if (configuration.continuousBackup)
    keepers.push(keepContinuousBackups(parts, (name) => followers.has(name)))
  const report = reporter(say)
  report('attributes', advice)
  keepers.push(attributes.keep((text) => report('attributes', text)))
  const ended = runThenClose(worker, [...keepers, environment, collecting, record, connection])
  ended.catch(() => undefined)
  /**
   * Waits up to `stopWaitMs` for members that are down to come back. Then stops polling, gives running activities a few
   * seconds to finish, and closes all connections. Safe to call more than once.
   */
  const stop = async (): Promise<void> => {
    watching?.stopping()
    await Promise.race([stopping.begin(), ended])
    if (worker.getState() === 'RUNNING') worker.shutdown()
    await Promise.race([ended, sleep(closeMs, undefined, { ref: false })])
  }
  return {
    /** Resolves when the worker has stopped, and rejects if it failed. */
    ended,
    stop,
  }
}

/** The timeout for closing everything. Only reached if a server does not respond. */
const closeMs = 20_000

const channelsOf = async ({ notify }: Configuration): Promise<Channels> =>
  learnChannels(await readChannels(notify, process.cwd()))

type Closable = { close(): Promise<void> }

async function runThenClose(worker: Worker, resources: readonly Closable[]): Promise<void> {
  try {
    await worker.run()
  } finally {
    for (const resource of resources) await resource.close()
  }
}

async function connect({ namespace: _namespace, ...options }: TemporalSettings): Promise<NativeConnection> {
  const { address } = options
  try {
    return await NativeConnection.connect({ ...options, ...proxyOption(address) })
  } catch (error) {
    throw new UnreachableError(
      temporalRefusal(address, messageOf(error)) ??
        `Cannot reach Temporal at ${address} (${reasonOf(error)}): set TEMPORAL_ADDRESS, or start a local server and worker with \`quorate up --inventory FILE\`.`,
      { cause: error },
    )
  }
}

/** Returns the system's error message, which the Temporal SDK wraps in debug output. */
function reasonOf(error: unknown): string {
  const text = messageOf(error)
  return /message: "([^"]+)"/.exec(text)?.[1] ?? text.slice(0, 200)
}
