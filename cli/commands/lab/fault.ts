import type { CutOptions } from '../../../lab/hosts/faults.ts'
import type { HostsLab } from '../../../lab/hosts/handle.ts'
import { type Command, type Flags, unknownName, UsageError } from '../../command.ts'
import { exitCodes } from '../../exit-codes.ts'
import { directoryFlag, listIn, findRunningLab } from './running-lab.ts'

export const fault: Command = {
  name: 'lab hosts fault',
  usage: 'KIND [HOST] [--from HOST,worker] [--direction in|out] [--port N] [--part db|wal]',
  summary: 'inject a fault into the hosts lab, or repair it',
  details: `The kinds are:
  cut                    drop the packets of HOST; limit this with --from, --direction and --port
  heal                   remove the cuts of HOST, or all cuts
  kill, boot             switch HOST off like a power failure, and on again
  freeze, thaw           stop all processes on HOST, and continue them
  fill-disk, free-disk   fill the disk below /var/lib, and free it
  stop-etcd, start-etcd  use the service manager of HOST
  kill-etcd, hang-etcd, resume-etcd   send a signal to the etcd process only
  corrupt                overwrite the start of the database, or of the log with --part wal
  host-key               give HOST another SSH key`,
  flags: {
    from: {
      type: 'string',
      value: 'HOST,…',
      help: 'cut: drop packets between HOST and these hosts; "worker" is this machine (default: all)',
    },
    direction: { type: 'string', value: 'in|out', help: 'cut: only packets to HOST, or only from it' },
    port: { type: 'string', value: 'N', multiple: true, help: 'cut: only this TCP port; may be repeated' },
    part: { type: 'string', value: 'db|wal', help: 'corrupt: the database or the log (default db)' },
    directory: directoryFlag,
  },
  positionals: { min: 1, max: 2 },
  async run(invocation) {
    const { positionals, flags, terminal } = invocation
    const [kind = '', host] = positionals
    const inject = Object.hasOwn(faults, kind) ? faults[kind] : undefined
    if (inject === undefined) throw unknownName('fault', kind, Object.keys(faults))
    const lab = await findRunningLab(invocation)
    if (host !== undefined) requireHost(lab, host)
    else if (kind !== 'heal')
      throw new UsageError(
        `The host is missing. The lab has ${lab.hosts.map(({ name }) => name).join(', ')}.`,
      )
    await inject(lab, host ?? '', flags)
    if (flags.on('json')) terminal.out(JSON.stringify({ fault: kind, host: host ?? null }))
    else terminal.out(`${kind} ${host ?? 'all'}: done.`)
    return exitCodes.done
  },
}

/** `host` is empty if the person named none. */
type Inject = (lab: HostsLab, host: string, flags: Flags) => Promise<void> | void

const faults: Readonly<Record<string, Inject>> = {
  cut: (lab, host, flags) => lab.cutOff(host, cutOptions(lab, flags)),
  heal: (lab, host) => lab.heal(host === '' ? undefined : host),
  kill: (lab, host) => lab.kill(host),
  boot: (lab, host) => lab.boot(host),
  freeze: (lab, host) => lab.freeze(host),
  thaw: (lab, host) => lab.thaw(host),
  'fill-disk': (lab, host) => lab.fillDisk(host),
  'free-disk': (lab, host) => lab.freeDisk(host),
  'stop-etcd': (lab, host) => lab.stopEtcd(host),
  'start-etcd': (lab, host) => lab.startEtcd(host),
  'kill-etcd': (lab, host) => lab.signalEtcd(host, 'KILL'),
  'hang-etcd': (lab, host) => lab.signalEtcd(host, 'STOP'),
  'resume-etcd': (lab, host) => lab.signalEtcd(host, 'CONT'),
  corrupt: (lab, host, flags) => lab.corruptData(host, partOf(flags)),
  'host-key': (lab, host) => lab.changeHostKey(host),
}

function cutOptions(lab: HostsLab, flags: Flags): CutOptions {
  const from = listIn(flags.text('from'))
  for (const name of from) if (name !== 'worker') requireHost(lab, name)
  const direction = flags.text('direction')
  if (direction !== undefined && direction !== 'in' && direction !== 'out')
    throw new UsageError(`--direction is "${direction}", but must be in or out.`)
  const ports = flags.texts('port').map(Number)
  if (ports.some((port) => !Number.isInteger(port) || port < 1 || port > 65_535))
    throw new UsageError('--port needs a number from 1 to 65535.')
  return {
    ...(from.length > 0 && { from }),
    ...(direction !== undefined && { direction }),
    ...(ports.length > 0 && { ports }),
  }
}

function partOf(flags: Flags): 'db' | 'wal' {
  const part = flags.text('part') ?? 'db'
  if (part !== 'db' && part !== 'wal') throw new UsageError(`--part is "${part}", but must be db or wal.`)
  return part
}

function requireHost(lab: HostsLab, name: string): void {
  const names = lab.hosts.map((host) => host.name)
  if (!names.includes(name)) throw unknownName('host', name, names)
}
