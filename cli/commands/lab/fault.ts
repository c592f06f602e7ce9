import type { CutOptions } from '../../../lab/hosts/faults.ts'
import type { HostsLab } from '../../../lab/hosts/handle.ts'
import { type Command, type Flags, unknownName, UsageError } from '../../command.ts'
import { directoryFlag, splitCommas, findRunningLab } from './running-lab.ts'
import { own } from '../../../dsl/util/json.ts'
import { choiceOf } from '../../flag-values.ts'

export const fault: Command = {
  name: 'lab hosts fault',
  usage: 'KIND [HOST] [--from HOST,worker] [--direction in|out] [--port N] [--part db|wal]',
  summary: 'inject a fault into the hosts lab, or repair it',
  details: `Fault kinds:
  cut                    drop HOST's packets; narrow with --from, --direction and --port
  heal                   undo the cuts on HOST, or all cuts
  kill, boot             cut power to HOST, losing unflushed data, or power it back on
  freeze, thaw           suspend or resume all processes on HOST
  fill-disk, free-disk   fill the disk under /var/lib, or free it again
  stop-etcd, start-etcd  stop or start etcd via the service manager
  kill-etcd, hang-etcd, resume-etcd   send a signal to the etcd process only
  corrupt                overwrite the start of the database, or of the WAL with --part wal
  host-key               change HOST's SSH host key`,
  flags: {
    from: {
      value: 'HOST,…',
      help: 'cut: drop packets between HOST and these hosts; "worker" is this machine (default: all)',
    },
    direction: { value: 'in|out', help: 'cut: only packets to HOST, or only from it' },
    port: { value: 'N', multiple: true, help: 'cut: only this TCP port; can be repeated' },
    part: { value: 'db|wal', help: 'corrupt: the database or the WAL (default db)' },
    directory: directoryFlag,
  },
  positionals: { min: 1, max: 2 },
  async run(invocation) {
    const { positionals, flags, print } = invocation
    const [kind = '', host] = positionals
    const inject = own(faults, kind)
    if (inject === undefined) throw unknownName('fault', kind, Object.keys(faults))
    const lab = await findRunningLab(invocation)
    if (host !== undefined) requireHost(lab, host)
    else if (kind !== 'heal')
      throw new UsageError(
        `HOST is required. Available hosts: ${lab.hosts.map(({ name }) => name).join(', ')}.`,
      )
    await inject(lab, host ?? '', flags)
    print({ fault: kind, host: host ?? null }, `${kind} ${host ?? 'all'}: done.`)
  },
}

/** `host` is empty if none was given. */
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
  corrupt: (lab, host, flags) =>
    lab.corruptData(host, choiceOf('--part', flags.text('part') ?? 'db', ['db', 'wal'])),
  'host-key': (lab, host) => lab.changeHostKey(host),
}

function cutOptions(lab: HostsLab, flags: Flags): CutOptions {
  const from = splitCommas(flags.text('from'))
  for (const name of from) if (name !== 'worker') requireHost(lab, name)
  const direction = flags.text('direction')
  const ports = flags.texts('port').map(Number)
  if (ports.some((port) => !Number.isInteger(port) || port < 1 || port > 65_535))
    throw new UsageError('--port must be a number from 1 to 65535.')
  return {
    ...(from.length > 0 && { from }),
    ...(direction !== undefined && { direction: choiceOf('--direction', direction, ['in', 'out']) }),
    ...(ports.length > 0 && { ports }),
  }
}

function requireHost(lab: HostsLab, name: string): void {
  const names = lab.hosts.map((host) => host.name)
  if (!names.includes(name)) throw unknownName('host', name, names)
}
