import type { EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import { ActionError } from '../../common/failure.ts'
import { type RemoteHost, whyFailed } from '../../host/ssh/remote-host.ts'
import { processSettings } from '../config/running-etcd.ts'
import { serviceManager } from '../managers/manager.ts'
import type { Found } from '../settings/settings-text.ts'

/** A file or other text that affects how etcd starts. */
export interface SourceText {
  /** `unit`: as `systemctl cat` prints it. `words`: one line per argument and variable, as in `print_settings`. */
  readonly kind: 'unit' | 'variables' | 'script' | 'words'
  /** The path of the file, or a label to use in messages. */
  readonly where: string
  readonly text: string
}

/** What the service manager of a host would start, and what is running there now. */
export interface StartSources {
  /** Ordered so that later variables override earlier ones. */
  readonly texts: readonly SourceText[]
  /** The properties of the systemd unit. Empty for other service managers. */
  readonly unit: ReadonlyMap<string, string>
  /** Missing files that the service manager needs in order to start etcd. */
  readonly missing: readonly string[]
  /** Executables that the start needs but that are missing or not executable. */
  readonly notRunnable: readonly string[]
  /** True if etcd is known to be fenced. */
  readonly fenced: boolean
  /** The binary that would be started, unless it is in an image. `version` is "" if it fails to run. */
  readonly program?: { readonly path: string; readonly version: string }
  readonly running?: RunningEtcd
}

interface RunningEtcd {
  readonly pid: string
  readonly settings: ReadonlyMap<string, Found>
  /** True if the process has a different root directory from the host. */
  readonly inContainer: boolean
  /** The PID, if the process does not belong to the systemd unit. */
  readonly outsideUnit?: string
  /** The process's user, group and supplementary groups as `setpriv` options. */
  readonly user: string
  /** The running version; "" if the process is running the binary that would be started. */
  readonly otherVersion: string
  /** True if the configuration file was written after the process started. */
  readonly olderThanConfig: boolean
}

/** Reads everything that determines the next start on a host, in one command. Throws `ActionError` on failure. */
export async function readStartSources(host: RemoteHost, layout: EtcdLayout): Promise<StartSources> {
  const { service, dataDir, binDir, config } = layout
  const { startSources, startArguments = '', programsInImage, fenced = ['false'] } = serviceManager(service)
  const argv = [...startSources, dataDir, config.path, programsInImage ? '' : `${binDir}/etcd`, ...fenced]
  const exited = await host.exec({ reads: true, prints: 'data', argv, privileged: true })
  if (exited.code !== 0)
    throw new ActionError(`The etcd service on ${host.name} could not be read: ${whyFailed(exited)}.`)
  return startSourcesIn(exited.stdout, startArguments)
}

function startSourcesIn(output: string, startArguments: string): StartSources {
  const parts = output
    .split('\n\u001E')
    .slice(1)
    .map((part) => {
      const [, kind = '', where = '', text = ''] = /^(\w+) ([^\n]*)\n?(.*)$/s.exec(part) ?? []
      return { kind, where, text }
    })
  const all = (kind: string) => parts.filter((part) => part.kind === kind)
  const [program] = all('program')
  const [user] = all('user')
  const [outside] = all('outside')
  const [{ where: pid, text: started } = { where: '', text: '' }] = all('process')
  const settings = processSettings(started)
  const properties = (all('properties')[0]?.text ?? '').matchAll(/^(\w+)=(.*)$/gm)
  return {
    texts: [
      ...parts.flatMap(({ kind, ...part }) => (isSourceKind(kind) ? [{ kind, ...part }] : [])),
      ...(startArguments
        ? [{ kind: 'script', where: 'service.start in the inventory', text: startArguments } as const]
        : []),
    ],
    unit: new Map([...properties].map(([, name = '', value = '']) => [name, value])),
    missing: all('missing').map(({ where }) => where),
    notRunnable: [...new Set(all('unrunnable').map(({ where }) => where))],
    fenced: all('fenced').length > 0,
    ...(program && { program: { path: program.where, version: versionIn(program.text) } }),
    ...(settings && {
      running: {
        pid,
        settings,
        inContainer: all('container').length > 0,
        ...(outside && { outsideUnit: outside.where }),
        user: user?.where ?? '',
        otherVersion: versionIn(all('version')[0]?.text ?? ''),
        olderThanConfig: all('older').length > 0,
      },
    }),
  }
}

const isSourceKind = (kind: string): kind is SourceText['kind'] =>
  /^(unit|variables|script|words)$/.test(kind)

const versionIn = (text: string): string => /^etcd Version: (\S+)/m.exec(text)?.[1] ?? ''
