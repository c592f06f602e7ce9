import { createHash } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { TemporalConnection } from '../../client/connection.ts'
import { queryRun } from '../../client/query.ts'
import { describeRun } from '../../client/run.ts'
import { workflowTaskTimeout } from '../../dsl/program/task-timeout.ts'
import { orElse } from '../../dsl/util/attempt.ts'
import { isAlive, startedTicks } from '../../disk/process.ts'
import { tryLock } from '../../lab/lock.ts'
import { createBinaryFinder } from '../../lab/programs/binaries.ts'
import { loadInventory } from '../../worker/inventory/inventory.ts'
import { type Invocation, type Local, UsageError, exitCodes } from '../command.ts'
import { connectTo } from '../connect-to.ts'
import { CommandEnded } from '../errors.ts'
import { announceUp, readUp, type Up } from '../home.ts'
import { withInterrupt } from '../interrupt.ts'
import { rejectOnAbort } from './interruptible.ts'
import { flagsFor, noteEnded, readOpenRunNotes, prepareWorkspace } from './local-place.ts'
import { requestDigest, isWorking, type OpenRun, readLocalRuns, type RunAsked } from './local-runs.ts'
import { announcement, type Servers, startServers } from './servers.ts'
import { waitsForPerson } from '../view/follow.ts'
import { shortId } from '../view/short-id.ts'

/**
 * The servers of local runs. The first command starts the servers, and later commands share them. Before stopping
 * the servers, the first command waits until the other commands have exited and no run has a step to execute. As a
 * result, nothing is left running once all commands have exited.
 */

/** What a `--local` command is about to do. */
export interface LocalAsked {
  readonly run?: RunAsked
  readonly detaches?: boolean
}

/** The servers that a `--local` command uses. */
export interface LocalStack {
  readonly up: Up
  /** True if the servers stop with this command. */
  readonly owns: boolean
  /** The active run that an identical command started earlier. */
  readonly same: string | undefined
  /** Aborts on Ctrl-C. */
  readonly signal: AbortSignal
}

type Use<Answer> = (connection: TemporalConnection, stack: LocalStack) => Promise<Answer>

interface Session extends LocalAsked, Pick<Invocation, 'environment' | 'terminal'> {
  readonly local: Local
  readonly signal: AbortSignal
}

export async function withLocalStack<Answer>(
  asked: Omit<Session, 'signal'>,
  use: Use<Answer>,
): Promise<Answer> {
  const { local, terminal } = asked
  await loadInventory(local.inventory)
  prepareWorkspace(local)
  return withInterrupt(async (signal) => {
    signal.addEventListener('abort', () => local.leave.abort(exitCodes.interrupted))
    const session = { ...asked, signal }
    try {
      for (let round = 0; ; round++) {
        const leave = enter(local)
        const up = readUp(local.directory)
        if (up !== undefined) return await joined(session, up, use).finally(leave)
        leave()
        const lock = tryLock(join(local.directory, 'running'))
        if (lock.kind === 'locked') return await owned(session, use).finally(() => lock.release())
        if (round === 20)
          terminal.err(
            `Waiting for process ${lock.holder?.pid ?? '?'}, which is starting or stopping the local servers. ${ifStale(local)}`,
          )
        await sleep(100, undefined, { signal })
      }
    } catch (error) {
      throw signal.aborted ? new CommandEnded('Interrupted.', exitCodes.interrupted) : error
    }
  })
}

/** Advice for a stale PID: after a reboot, an unrelated process may have the PID of the killed command. */
const ifStale = ({ directory }: Local): string =>
  `If that process is not Quorate, remove running/ and up.json in ${directory}.`

/** Registers this process as a guest, which keeps the servers running. Returns a function that unregisters it. */
function enter({ directory }: Local): () => void {
  const file = join(directory, 'guests', String(process.pid))
  mkdirSync(join(directory, 'guests'), { recursive: true })
  // After a power failure, an unrelated process may have the PID of a guest.
  writeFileSync(file, startedTicks(process.pid) ?? '')
  return () => rmSync(file, { force: true })
}

const hasGuests = ({ directory }: Local): boolean =>
  readdirSync(join(directory, 'guests')).some((pid) =>
    isAlive(Number(pid), orElse(() => readFileSync(join(directory, 'guests', pid), 'utf8')) || undefined),
  )

async function joined<Answer>(session: Session, up: Up, use: Use<Answer>): Promise<Answer> {
  const { local, terminal } = session
  if (local.purpose === 'keeps')
    throw new UsageError(
      `Process ${up.pid} is already running the servers for ${local.inventory}. Wait for it to exit, or stop it.`,
    )
  const connection = await connectTo(session.environment, up).catch((error: Error) => {
    error.message = `The local Temporal server of process ${up.pid} is not responding. ${ifStale(local)}`
    throw error
  })
  const timer = setInterval(() => isAlive(up.pid) || local.leave.abort(exitCodes.unreachable), 500)
  try {
    const same = session.run && sameRun(session, await readLocalRuns(connection, local))
    const answer = await use(connection, { owns: false, same, up, signal: session.signal })
    if (local.leave.signal.reason === exitCodes.unreachable)
      terminal.err(
        `The command that was running the local servers has exited. To continue: quorate watch ${flagsFor(local)}`,
      )
    else if (session.signal.aborted) terminal.err(`The run continues in process ${up.pid}.`)
    return answer
  } finally {
    clearInterval(timer)
    await connection.close()
  }
}

async function owned<Answer>(session: Session, use: Use<Answer>): Promise<Answer> {
  const { local, environment, terminal, signal } = session
  const { directory, inventory, purpose } = local
  if (session.detaches)
    throw new UsageError(
      `--detach would stop the local servers and interrupt the run. Start \`quorate up --inventory FILE\` in another terminal first. Nothing was started.`,
    )
  const say = terminal.err
  const binary = await rejectOnAbort(createBinaryFinder({ onProgress: say }).temporal(), signal)
  if (!local.isDefault) say(`Starting Temporal on this machine. Its files are in ${directory}.`)
  const id = `local-${createHash('sha256').update(directory).digest('hex').slice(0, 12)}`
  const servers = await startServers({
    directory,
    id,
    binary,
    runs: 'all',
    hosts: 'real',
    expectsWorker: purpose !== 'lists',
    environment,
    say,
  })
  let connection: TemporalConnection | undefined
  let withdraw = (): void => undefined
  try {
    let up = announcement('local', servers, inventory, environment)
    connection = await connectTo(environment, up)
    const open = await readLocalRuns(connection, local)
    forgetUnknown(session, open)
    const same = sameRun(session, open)
    const works = needsWorker(session, open.filter(isWorking), same)
    const announce = (): (() => void) => (withdraw = announceUp(directory, up))
    if (works) {
      // Short-lived servers skip continuous backup. It would only start a new backup chain and take the lock for the
      // initial snapshot.
      // They act only for their owner, even if the settings are those of a team whose network protects Temporal.
      const brief =
        purpose === 'keeps'
          ? {}
          : { QUORATE_CONTINUOUS_BACKUP: 'off', QUORATE_TRUST: 'owner', QUORATE_TEMPORARY_WORKER: 'on' }
      const options = { inventory, environment: { ...environment, ...brief }, signal }
      up = { ...up, consoleLogin: await servers.startWorker(options) }
      // Keep the token out of logs.
      if (purpose !== 'keeps' && terminal.keys)
        say(`Console (available while this command runs): ${up.consoleLogin}`)
      await untilAnswering(connection, open, signal)
      announce()
    }
    const answer = await use(connection, { owns: true, same, up, signal })
    const hasLeft = answer === exitCodes.interrupted || purpose === 'keeps'
    if (works && !hasLeft) await untilIdle(session, connection, () => withdraw(), announce)
    return answer
  } finally {
    withdraw()
    await withInterrupt((impatience) => stop(session, servers, connection, impatience))
  }
}

/** Waits until idle runs respond. A new worker must first replay each run, which can exceed a command's timeout. */
async function untilAnswering(
  connection: TemporalConnection,
  open: readonly OpenRun[],
  signal: AbortSignal,
): Promise<void> {
  const asked = open
    .filter((run) => !isWorking(run))
    .map(({ id }) => queryRun(connection, id, 'status', workflowTaskTimeout))
  await rejectOnAbort(Promise.all(asked), signal)
}

/** Returns the active run that an identical command started earlier. */
const sameRun = ({ run }: Session, open: readonly OpenRun[]): string | undefined =>
  run && open.find(({ request }) => request === requestDigest(run))?.id

function forgetUnknown({ local, terminal }: Session, open: readonly OpenRun[]): void {
  const unknown = readOpenRunNotes(local).filter(({ id }) => !open.some((run) => run.id === id))
  const databases = readdirSync(local.directory).filter((name) => name.startsWith('temporal-'))
  for (const { id } of unknown) {
    if (databases.length === 1) noteEnded(local, id)
    else
      terminal.err(
        `Run ${id} is not in the database of this Temporal version. To continue it, put the version that started it on the PATH (${databases.join(', ')}).`,
      )
  }
}

/** Decides whether to start a worker. Some commands must not, because a worker resumes all interrupted runs. */
function needsWorker(
  { local, terminal }: Session,
  interrupted: readonly OpenRun[],
  same: string | undefined,
): boolean {
  if (local.purpose === 'lists') return false
  const others = interrupted.filter(({ id }) => id !== same)
  const [first] = others
  if (first === undefined) return true
  if (local.purpose === 'shows') return false
  if (local.purpose === 'starts' && same === undefined) {
    const run = shortId(first.id)
    throw new CommandEnded(
      `Run ${first.id} was interrupted. Continue it with \`quorate watch ${run}\` or cancel it with \`quorate cancel ${run}\`. Nothing was started.`,
      exitCodes.locked,
    )
  }
  for (const { id } of others) terminal.err(`Resuming interrupted run ${id}.`)
  return true
}

/**
 * Waits until the servers are idle. Removes `up.json` before the final check for guests, so that no command joins
 * servers that are stopping.
 */
async function untilIdle(
  { local, terminal, signal }: Session,
  connection: TemporalConnection,
  withdraw: () => void,
  announce: () => void,
): Promise<void> {
  for (let round = 0; !signal.aborted; round++) {
    const open = await readLocalRuns(connection, local)
    const runs = await Promise.all(open.map(({ id }) => describeRun(connection, id)))
    if (runs.every((run) => !run.open || waitsForPerson(run)) && !hasGuests(local)) {
      withdraw()
      if (!hasGuests(local)) return
      announce()
    }
    if (round === 4)
      terminal.err('Other runs or commands are still using the local servers. Press Ctrl-C to stop them.')
    await sleep(500)
  }
}

async function stop(
  { local, terminal }: Session,
  servers: Servers,
  connection: TemporalConnection | undefined,
  impatience: AbortSignal,
): Promise<void> {
  const waiting = 'The worker is finishing work that must not be interrupted. Press Ctrl-C to stop it now.'
  const timer = setTimeout(terminal.err, 4000, waiting)
  try {
    const read = async () =>
      (await (connection && readLocalRuns(connection, local).catch(() => undefined))) ?? []
    const before = await read()
    await servers.stopWorker(impatience)
    clearTimeout(timer)
    if (local.purpose === 'lists') return
    const open = await read()
    for (const { id } of before.filter((run) => !open.some((still) => still.id === run.id)))
      terminal.err(
        `Run ${id} finished in the meantime, so repeating the command would start a new run. See: quorate show ${shortId(id)}`,
      )
    for (const run of open)
      terminal.err(
        `Run ${run.id} ${isWorking(run) ? 'is suspended' : 'is waiting'}. To continue: quorate watch ${shortId(run.id)}`,
      )
  } finally {
    clearTimeout(timer)
    await connection?.close()
    await servers.stop()
  }
}
