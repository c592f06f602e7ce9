import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { isAlive } from '../../disk/process.ts'
import { tryLock } from '../../lab/lock.ts'
import {
  type Command,
  type Invocation,
  type Local,
  type LocalWorkspace,
  UsageError,
  setting,
  exitCodes,
} from '../command.ts'
import { trustsEveryoneText } from '../../dsl/policy/owner.ts'
import { argvText } from '../../dsl/util/argv-text.ts'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import { withConnection } from '../connection.ts'
import { localEnvironment, resolveLocalWorkspace, flagsFor } from '../stack/local-place.ts'
import { announceUp, homeDirectory, loginLink, readUp, type Up, type UpChat } from '../home.ts'
import { withInterrupt } from '../interrupt.ts'
import type { Stack } from '../stack/stack.ts'
import type { StackChat } from '../stack/chat.ts'
import { catalogueId, runPage, runsPage } from '../../views/pages/run-page.ts'
import type { EtcdMinor } from '../../lab/programs/binaries.ts'
import { choiceOf, integerOf } from '../flag-values.ts'

export const etcdFlag = { value: '3.5|3.6|3.7', help: 'the etcd version (default 3.6)' }

export const up: Command = {
  name: 'up',
  usage: '[--etcd 3.5|3.6|3.7] [--upgrade] [--clusters N] [--chat] | --inventory FILE',
  summary: 'run a lab, Temporal and a worker on this machine until Ctrl-C',
  details: `Starts three etcd members and a spare host on loopback, a Temporal dev server with its UI, and a worker. Other commands
find them automatically. Each start creates a fresh lab; finished runs and the audit log are kept. All files are stored in $QUORATE_HOME, which defaults to
$XDG_STATE_HOME/quorate or ~/.quorate.

With --inventory, no lab is started: the worker manages your hosts, and active runs and schedules resume on the next start. These
are the same servers that \`quorate run --local\` uses. Their sites require the token in the printed links.`,
  flags: {
    inventory: { value: 'FILE', help: 'manage the hosts in this inventory instead of a lab' },
    etcd: etcdFlag,
    upgrade: { help: 'also fetch the next minor version of etcd, to try etcd-rolling-upgrade' },
    chat: {
      help: 'also start a Matrix server with the bot and the users ada and grace; requires Python 3 with pip',
    },
    clusters: {
      value: 'N',
      help: 'the number of clusters (default 1); demo-2, demo-3, … have one member each',
    },
  },
  async run(invocation) {
    const { terminal, environment, flags, print } = invocation
    const home = homeDirectory(environment)
    const running = readUp(home)
    const place = placeAsked(invocation, running)
    if (place !== undefined && running?.state !== place.directory) return keepLocal(place, invocation)
    if (running !== undefined) {
      const text = `Already running since ${running.since} (process ${running.pid}).\n\n${tryNext(environment, running)}`
      return print({ ...running, alreadyUp: true }, text)
    }
    const minor = etcdMinor(flags.text('etcd'))
    const upgrade = flags.on('upgrade') ? MINORS[MINORS.indexOf(minor) + 1] : undefined
    if (flags.on('upgrade') && upgrade === undefined)
      throw new UsageError(
        `The lab has no etcd version newer than ${minor}. Choose an older version with --etcd.`,
      )
    const clusters = integerOf('--clusters', flags.text('clusters') ?? '1', 1, 9)
    if (flags.on('chat') && setting(environment, 'QUORATE_POLICY') !== undefined)
      throw new UsageError(
        '--chat uses its own policy, which you can edit while it is running. Unset QUORATE_POLICY.',
      )
    const directory = takeDirectory(home, 'up')
    const runLab = async (signal: AbortSignal): Promise<void> => {
      const { startStack } = await import('../stack/stack.ts')
      const chatting = flags.on('chat') ? await import('../stack/chat.ts') : undefined
      const chatSettings = chatting?.prepareChat(join(directory, 'chat'))
      const stack = await startStack({
        directory,
        etcd: minor,
        upgrade,
        clusters,
        keepsRuns: true,
        environment: { ...environment, ...(chatSettings && { QUORATE_POLICY: chatSettings.QUORATE_POLICY }) },
        say: terminal.err,
        signal,
      })
      let chat: StackChat | undefined
      try {
        if (chatting) terminal.err('Starting Synapse and the bot …')
        const settings = { ...(await settingsOf(stack, environment)), ...chatSettings }
        chat = await chatting?.startChat(join(directory, 'chat'), settings, terminal.err)
        await keepUp(stack, 'up', invocation, signal, chat?.up)
      } finally {
        terminal.err('Stopping all processes …')
        await chat?.stop()
        await stack.stop()
      }
    }
    return withInterrupt((signal) =>
      runLab(signal).catch((error: unknown) =>
        signal.aborted ? exitCodes.interrupted : Promise.reject(error),
      ),
    )
  },
}

/**
 * Returns the local installation for `--inventory`. Throws `UsageError` if `--inventory` conflicts with other flags or
 * with a stack that is already running.
 */
function placeAsked({ flags, environment }: Invocation, running: Up | undefined): LocalWorkspace | undefined {
  const file = flags.text('inventory')
  const place = file === undefined ? undefined : resolveLocalWorkspace(file, environment)
  const ofLab = ['etcd', 'upgrade', 'clusters', 'chat'].find((name) => flags.on(name))
  if (place !== undefined && ofLab !== undefined)
    throw new UsageError(`--${ofLab} applies only to a lab, and cannot be used with --inventory.`)
  // Commands that are meant for a lab must not reach real hosts.
  if (running?.command === 'local' && place === undefined)
    throw new UsageError(
      `Process ${running.pid} is already running with the inventory ${running.inventory}. Stop it with \`quorate down\`, or set QUORATE_HOME to another directory.`,
    )
  return place
}

/** Keeps the `--local` servers running, and makes them available to commands that do not pass `--local`. */
function keepLocal(place: LocalWorkspace, invocation: Invocation): Promise<void> {
  const local: Local = { ...place, purpose: 'keeps', leave: new AbortController() }
  const environment = localEnvironment(place, invocation.environment)
  return withConnection({ ...invocation, environment, local }, async (_, stack) => {
    if (stack) await announceUntil(stack.signal, stack.up, invocation)
  })
}

/** Returns the settings that connect the bot to a stack. */
async function settingsOf(
  { temporal, lab, recordUrl, consoleUrl }: Stack,
  environment: NodeJS.ProcessEnv,
): Promise<NodeJS.ProcessEnv> {
  const { onlyServer } = await import('../stack/worker-process.ts')
  return {
    ...onlyServer(environment, temporal.address),
    QUORATE_INVENTORY: lab.inventory,
    QUORATE_TEMPORAL_UI: temporal.uiUrl,
    QUORATE_CONSOLE_URL: consoleUrl,
    QUORATE_AUDIT_URL: setting(environment, 'QUORATE_AUDIT_URL') ?? recordUrl,
  }
}

export const down: Command = {
  name: 'down',
  summary: 'stop `quorate up` or `quorate demo --keep`',
  async run({ environment, print }) {
    const running = readUp(homeDirectory(environment))
    if (running !== undefined) {
      process.kill(running.pid, 'SIGTERM')
      const withinMs = running.command === 'local' ? REAL_DOWN_WITHIN_MS : DOWN_WITHIN_MS
      const deadline = Date.now() + withinMs
      while (isAlive(running.pid)) {
        if (Date.now() > deadline)
          throw new Error(`Process ${running.pid} did not exit within ${withinMs / 1000} s.`)
        await sleep(50)
      }
    }
    print({ ended: running?.pid ?? null }, running ? 'Stopped all processes.' : 'Nothing was running.')
  },
}

export const etcdMinor = (text = '3.6'): EtcdMinor => choiceOf('--etcd', text, MINORS)

/**
 * Locks a subdirectory of the home directory for a stack and returns it. Throws `UsageError` if another process is
 * using it.
 */
export function takeDirectory(home: string, name: string): string {
  const directory = join(home, name)
  mkdirSync(directory, { recursive: true })
  const lock = tryLock(join(directory, 'running'))
  if (lock.kind === 'locked') return directory
  const holder =
    lock.holder === undefined ? 'another process' : `process ${lock.holder.pid}, since ${lock.holder.since}`
  throw new UsageError(
    `Another \`quorate ${name}\` is using ${directory} (${holder}). Stop it first, or set QUORATE_HOME to another directory.`,
  )
}

/** Prints a stack's addresses, saves them for other commands, and waits for Ctrl-C. */
export async function keepUp(
  stack: Stack,
  command: Up['command'],
  invocation: Invocation,
  signal: AbortSignal,
  chat?: UpChat,
): Promise<void> {
  const { loadInventory } = await import('../../worker/inventory/inventory.ts')
  const { announcement } = await import('../stack/servers.ts')
  const inventory = await loadInventory(stack.lab.inventory)
  const up: Up = {
    upgrade: stack.upgradeVersion,
    ...announcement(command, stack, stack.lab.inventory, invocation.environment),
    etcd: stack.etcdVersion,
    consoleLogin: stack.consoleLogin,
    chat,
    next: nextMove(inventory, stack.lab.cluster),
    others: Object.keys(inventory.clusters).filter((name) => name !== stack.lab.cluster),
  }
  await announceUntil(signal, up, invocation)
}

async function announceUntil(signal: AbortSignal, up: Up, { environment, print }: Invocation): Promise<void> {
  // Commands without --local keep using the first `quorate up`.
  const isSecond = readUp(homeDirectory(environment)) !== undefined && up.command === 'local'
  const removeFile = isSecond ? () => undefined : announceUp(homeDirectory(environment), up)
  try {
    const stop = `quorate down${isSecond ? ` ${flagsFor(up)}` : ''}`
    print(up, `${tryNext(environment, up)}\n\nPress Ctrl-C (or run \`${stop}\`) to stop.`)
    // The listener does not keep this process alive, but the stack does.
    if (!signal.aborted) await once(signal, 'abort')
  } finally {
    removeFile()
  }
}

/** Picks a member and a spare host for the suggested move. */
function nextMove({ clusters }: Inventory, cluster: string): NonNullable<Up['next']> {
  const { members = {}, spares = [] } = clusters[cluster] ?? {}
  return { cluster, member: Object.keys(members)[0] ?? '', to: spares[0] ?? '' }
}

function tryNext(environment: NodeJS.ProcessEnv, up: Up): string {
  const { uiUrl, address, namespace, inventory, state, recordUrl, consoleLogin } = up
  const { etcd, upgrade, next, others = [], chat } = up
  const home = setting(environment, 'QUORATE_HOME')
  const more = others.length === 0 ? '' : `, ${others.join(', ')} with one member each`
  const ui = { base: uiUrl, namespace }
  const warning =
    setting(environment, 'QUORATE_TRUST') === 'everyone' ? `\n\nWARNING: ${trustsEveryoneText}` : ''
  const places = `  Console                  ${consoleLogin ?? 'quorate serve'}
  Runs in the browser      ${loginLink(up, runsPage(ui))}
  Runbooks in the browser  ${loginLink(up, runPage(ui, catalogueId('quorate')))}
  Reports in the browser   ${recordUrl === undefined ? 'quorate audit serve' : loginLink(up, recordUrl)}
  Inventory                ${inventory}
  Audit log                ${join(state, 'audit', 'record.db')}${warning}`
  const exported = home === undefined ? '' : `  export QUORATE_HOME=${argvText([home])}\n`
  if (next === undefined)
    return `Running: Temporal and a worker for your hosts.

${places}

Try this in another terminal:

${exported}  quorate run etcd-inspect --cluster CLUSTER ${flagsFor({ inventory })}`
  return `Running: the cluster ${next.cluster} with three etcd ${etcd ?? ''} members${more}, Temporal and a worker. ${next.to} is a spare host.

${places}
${chat === undefined ? '' : chatLines(chat)}
Try this in another terminal:

${exported}  quorate run etcd-migrate-node --cluster ${next.cluster} --input member=${next.member} --input to=${next.to}${upgrade === undefined ? '' : `\n  quorate run etcd-rolling-upgrade --cluster ${next.cluster} --input version=${upgrade}`}
  quorate runs
  quorate inventory check${chat === undefined ? '' : '\n  quorate chatops talk status\n  quorate chatops talk --as grace'}

Try killing the worker during the run. It restarts and the run continues:

  kill -9 $(${argvText(['cat', join(state, 'worker.pid')])})

To use Temporal's own tools, set:

  export TEMPORAL_ADDRESS=${address}`
}

const chatLines = ({
  server,
  state,
  people,
}: UpChat): string => `  Policy                   ${join(state, 'policy.yaml')}
  Chat (Matrix)            ${server}, room #ops:localhost
${Object.entries(people)
  .map(([name, { password = '' }]) => `    ${`${name}'s password`.padEnd(23)}${password}\n`)
  .join('')}`

const MINORS: readonly EtcdMinor[] = ['3.5', '3.6', '3.7']
const DOWN_WITHIN_MS = 30_000
/** During shutdown, a worker waits for a real member to come back up. The default wait is five minutes. */
const REAL_DOWN_WITHIN_MS = 6 * 60_000
