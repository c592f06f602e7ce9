import { type ChildProcess, spawn } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { logTail, sshAnswers, spawnWithLog } from '../lab-host.ts'
import { pollUntil } from '../poll.ts'
import { collectOutput } from '../programs/run-command.ts'
import { type ControlGroup, controlGroup } from './cgroups.ts'
import { sidePorts } from './company.ts'
import { machinePaths, withPrivateMounts } from './disks.ts'
import { labNames } from './names.ts'
import { linkExists, removeLink } from './network.ts'
import { cutPower } from './power.ts'
import type { HostsLabRecord, RecordedHost } from './record.ts'

export interface LabCommandResult {
  readonly code: number
  readonly stdout: string
  readonly stderr: string
}

export interface LabCommandOptions {
  readonly stdin?: string | Buffer
  /** After this time, the program is killed and an error is thrown. Default 60 000. */
  readonly timeoutMs?: number
}

export type Machine = ReturnType<typeof machineOf>

/** Returns a handle for a lab host. The handle is stateless, so any process on this machine can use it. */
export function machineOf(lab: HostsLabRecord, host: RecordedHost) {
  const names = labNames(lab.number)
  const group = controlGroup(`${names.group}/${host.name}`)
  const runs = (): boolean => group.processes().length > 0
  return {
    host,
    group,
    runs,
    /** Boots the host and waits until its SSH server responds. Does nothing if the host is already running. */
    async boot() {
      if (runs()) return
      // Linux 6.18 kills new processes in a previously killed cgroup, so each boot needs new cgroups.
      await group.remove()
      await linkGone(names.link(host.name))
      const child = start(lab, host, group)
      try {
        await untilSshAnswers(lab, host, child)
      } catch (error) {
        await group.kill()
        throw error
      }
    },
    /** Kills all processes at once and discards unflushed data. Does nothing if the host is off. */
    async cutPower() {
      const leader = leaderOf(group)
      await (leader === undefined ? group.kill() : cutPower(lab.directory, host.name, group, leader))
    },
    /** Runs a program on the host as root, bypassing the network. Does not throw on a non-zero exit code. */
    run: (argv: readonly string[], options?: LabCommandOptions) => runInside(host.name, group, argv, options),
  }
}

const BOOT_TIMEOUT_MS = 60_000
const LINK_TIMEOUT_MS = 10_000
const HOST_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'

function start(lab: HostsLabRecord, { name }: RecordedHost, group: ControlGroup): ChildProcess {
  const names = labNames(lab.number)
  const { system, mount, systemDisk, disk, etcdDisk, console } = machinePaths(lab.directory, name)
  group.create()
  mkdirSync(mount, { recursive: true })
  const storage = [lab.layers.join(':'), system, mount, systemDisk, disk, etcdDisk]
  const words = [names.machine(name), name, names.bridge, ...storage, ...group.directories]
  const child = spawnWithLog('unshare', withPrivateMounts('hosts/boot.sh', 'boot', words), console)
  child.unref()
  return child
}

async function untilSshAnswers(lab: HostsLabRecord, { name, address }: RecordedHost, child: ChildProcess) {
  const { console } = machinePaths(lab.directory, name)
  let ended: string | undefined
  child.once('error', ({ message }) => (ended = message))
  child.once('exit', (code, signal) => (ended = `status ${code ?? signal}`))
  const answers = () => sshAnswers(address, lab.company ? sidePorts.ssh : 22, 500)
  if (await pollUntil(answers, BOOT_TIMEOUT_MS, 30, () => ended !== undefined)) return
  const failure =
    ended === undefined
      ? `The SSH server of lab host ${name} did not respond at ${address} within ${BOOT_TIMEOUT_MS / 1000} s`
      : `Lab host ${name} did not boot: it exited (${ended})`
  throw new Error(`${failure}; ${logTail(console)}`)
}

/** Waits until the kernel has removed a killed host's network interface, which can take a while on a busy machine. */
async function linkGone(link: string): Promise<void> {
  const isGone = async () => !(await linkExists(link))
  if (!(await pollUntil(isGone, LINK_TIMEOUT_MS, 20))) await removeLink(link)
}

function runInside(
  host: string,
  group: ControlGroup,
  argv: readonly string[],
  { stdin, timeoutMs = 60_000 }: LabCommandOptions = {},
): Promise<LabCommandResult> {
  const leader = leaderOf(group)
  if (leader === undefined) throw new Error(`Lab host ${host} is not running.`)
  const namespaces = ['--mount', '--uts', '--ipc', '--net', '--pid', '--cgroup']
  const clean = ['env', '-i', 'HOME=/root', `PATH=${HOST_PATH}`]
  return new Promise((resolve, reject) => {
    const child = spawn('nsenter', ['--target', String(leader), ...namespaces, '--', ...clean, ...argv])
    const timer = setTimeout(() => {
      child.kill('SIGKILL')
      reject(new Error(`${argv.join(' ')} on lab host ${host} did not finish within ${timeoutMs / 1000} s.`))
    }, timeoutMs)
    collectOutput(child, stdin)
      .finally(() => clearTimeout(timer))
      .then(({ code, stdout, stderr }) => resolve({ code, stdout, stderr }), reject)
  })
}

/**
 * Returns the PID of the host's init process, the only child of systemd-nspawn. systemd-nspawn itself runs in the
 * `supervisor` cgroup.
 */
function leaderOf({ directories, processes }: ControlGroup): number | undefined {
  const file = join(directories[0] ?? '', 'supervisor', 'cgroup.procs')
  if (processes().length === 0 || !existsSync(file)) return undefined
  const [supervisor] = readFileSync(file, 'utf8').split('\n')
  if (!supervisor) return undefined
  const [leader] = readFileSync(`/proc/${supervisor}/task/${supervisor}/children`, 'utf8').trim().split(' ')
  return leader ? Number(leader) : undefined
}
