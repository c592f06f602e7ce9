import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { type Command, type Invocation, type ExitCode, exitCodes } from '../command.ts'
import { findings, reportJson, reportText } from '../demo/report.ts'
import { homeDirectory, readUp } from '../home.ts'
import { withInterrupt } from '../interrupt.ts'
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
    keep: { help: 'keep everything running until Ctrl-C, and print commands to try' },
    hosts: { help: 'use real hosts with systemd and OpenSSH; requires Linux and root' },
    etcd: etcdFlag,
  },
  run: (invocation) =>
    withInterrupt((signal) =>
      perform(invocation, signal).catch((error: unknown) => {
        if (!signal.aborted) throw error
        invocation.terminal.err('\nInterrupted. All processes have been stopped.')
        return exitCodes.interrupted
      }),
    ),
}

const onProcesses =
  'The worker reaches etcd only over SSH, through a bastion, and treats each data directory as a mount point.'
const onHosts = 'A firewall restricts the worker to SSH, and each data directory is a mount point.'

async function perform(invocation: Invocation, signal: AbortSignal): Promise<ExitCode> {
  const { environment, flags, terminal } = invocation
  const startedMs = Date.now()
  const { startStack } = await import('../stack/stack.ts')
  const stack = await startStack({
    etcd: etcdMinor(flags.text('etcd')),
    directory: takeDirectory(homeDirectory(environment), 'demo'),
    kind: flags.on('hosts') ? 'hosts' : 'bastion',
    environment,
    say: terminal.err,
    signal,
  })
  terminal.err(flags.on('hosts') ? onHosts : onProcesses)
  let held = false
  try {
    const { playDemo } = await import('../demo/play.ts')
    const { withServer } = await import('../stack/worker-process.ts')
    const figures = await withServer(stack.temporal.address, (connection) =>
      playDemo(stack, connection, invocation, startedMs, signal),
    )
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
      await keepUp(stack, 'demo', invocation, signal)
    } else if (flags.on('keep')) terminal.err('--keep has no effect while `quorate up` is running.')
    return held ? exitCodes.done : exitCodes.failed
  } finally {
    await stack.stop()
    // The data uses a few hundred megabytes. It is kept after a failure to help with debugging.
    if (held) rmSync(join(stack.directory, 'lab', 'hosts'), { recursive: true, force: true })
  }
}
