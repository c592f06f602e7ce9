import { rmSync } from 'node:fs'
import { join } from 'node:path'
import type { Command, Invocation } from '../command.ts'
import { currentUser } from '../identity.ts'
import { type DemoFigures, findings, reportJson, reportText } from '../demo/report.ts'
import { type ExitCode, exitCodes } from '../exit-codes.ts'
import { homeDirectory, readUp } from '../home.ts'
import { onInterrupt } from '../interrupt.ts'
import type { Stack } from '../stack/stack.ts'
import { etcdFlag, etcdMinor, keepUp, takeDirectory } from './up.ts'

export const demo: Command = {
  name: 'demo',
  usage: '[--keep] [--hosts] [--etcd 3.5|3.6|3.7]',
  summary: 'move an etcd member in a local lab and measure the impact',
  details: `Starts three etcd members, a spare host, a Temporal dev server and a worker on this machine. Then it writes 20,000 keys,
moves a member while a client keeps writing, and reports the measurements. Exit code 0 means that no acknowledged write
was lost and that all other checks passed. Ctrl-C stops everything.

The worker reaches etcd only over SSH, through a bastion. Each data directory contains a lost+found, so Quorate treats it
as a mount point. With --hosts, the mount points are real and a firewall drops the worker's packets to etcd.`,
  flags: {
    keep: { type: 'boolean', help: 'keep everything running until Ctrl-C, and print commands to try' },
    hosts: { type: 'boolean', help: 'use real hosts with systemd and OpenSSH; requires Linux and root' },
    etcd: etcdFlag,
  },
  positionals: { min: 0, max: 0 },
  async run(invocation) {
    const { environment, flags, terminal } = invocation
    const startedMs = Date.now()
    const minor = etcdMinor(flags.text('etcd'))
    const interrupt = onInterrupt()
    try {
      const directory = takeDirectory(homeDirectory(environment), 'demo')
      const { startStack } = await import('../stack/stack.ts')
      const stack = await startStack({
        directory,
        etcd: minor,
        kind: flags.on('hosts') ? 'hosts' : 'bastion',
        environment,
        say: terminal.err,
        signal: interrupt.signal,
      })
      terminal.err(flags.on('hosts') ? onHosts : onProcesses)
      return await perform({ invocation, stack, startedMs, signal: interrupt.signal })
    } catch (error) {
      if (!interrupt.signal.aborted) throw error
      terminal.err('\nInterrupted. All processes have been stopped.')
      return exitCodes.interrupted
    } finally {
      interrupt.release()
    }
  },
}

const onProcesses =
  'The worker reaches etcd only over SSH, through a bastion, and treats each data directory as a mount point.'
const onHosts = 'A firewall restricts the worker to SSH, and each data directory is a mount point.'

interface Demo {
  readonly invocation: Invocation
  readonly stack: Stack
  readonly startedMs: number
  readonly signal: AbortSignal
}

async function perform(demo: Demo): Promise<ExitCode> {
  const { invocation, stack, signal } = demo
  const { environment, flags, terminal } = invocation
  let held = false
  try {
    const figures = await measure(demo)
    held = findings(figures).every((finding) => finding.held)
    // Other commands can only find one running stack, so `--keep` has no effect if another is already running.
    const isFree = readUp(homeDirectory(environment)) === undefined
    const keep = flags.on('keep') && isFree
    terminal.out(
      flags.on('json')
        ? JSON.stringify(reportJson(figures), null, 2)
        : reportText(figures, terminal.colour, keep),
    )
    if (keep) {
      terminal.out('')
      await keepUp({ stack, command: 'demo', invocation, signal })
    } else if (flags.on('keep')) terminal.err('--keep has no effect while `quorate up` is running.')
    return held ? exitCodes.done : exitCodes.failed
  } finally {
    await stack.stop()
    // The data uses a few hundred megabytes. It is kept after a failure to help with debugging.
    if (held) rmSync(join(stack.directory, 'lab', 'hosts'), { recursive: true, force: true })
  }
}

async function measure({ invocation, stack, startedMs, signal }: Demo): Promise<DemoFigures> {
  const { environment, flags, terminal } = invocation
  const { openConnection } = await import('../../client/connection.ts')
  const { play } = await import('../demo/play.ts')
  const { onlyServer } = await import('../stack/worker-process.ts')
  const connection = await openConnection({ environment: onlyServer({}, stack.temporal.address) })
  try {
    const by = currentUser(environment)
    return await play({ stack, connection, terminal, by, silent: flags.on('json'), startedMs, signal })
  } finally {
    await connection.close()
  }
}
