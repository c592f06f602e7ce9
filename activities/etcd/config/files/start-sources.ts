import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { processSettings } from './running-etcd.ts'
import { serviceManager } from '../../access/managers/manager.ts'
import { outputOf } from '../../access/host/ask.ts'
import type { EtcdLayout } from '../../../../dsl/etcd/layout.ts'

/** A file or other text that affects how etcd starts. */
export interface SourceText {
  /** `unit`: as `systemctl cat` prints it. `words`: one line per argument and variable, as in `print_settings`. */
  readonly kind: 'unit' | 'variables' | 'script' | 'words'
  /** The path of the file, or a label to use in messages. */
  readonly where: string
  readonly text: string
}

/** What the service manager of a host would start, and what is running there now. */
export type StartSources = Readonly<ReturnType<typeof startSourcesIn>>

/** Reads everything that determines the next start on a host, in one command. Throws `ActionError` on failure. */
export async function readStartSources(host: RemoteHost, layout: EtcdLayout): Promise<StartSources> {
  const { service, dataDir, binDir, config } = layout
  const { startSources, startArguments = '', programsInImage, fenced = ['false'] } = serviceManager(service)
  const argv = [...startSources, dataDir, config.path, programsInImage ? '' : `${binDir}/etcd`, ...fenced]
  const exited = await host.exec({ reads: true, prints: 'data', argv, privileged: true })
  const output = outputOf(exited, `The etcd service on ${host.name} could not be read`)
  return startSourcesIn(output, startArguments)
}

function startSourcesIn(output: string, startArguments: string) {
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
    /** Ordered so that later variables override earlier ones. */
    texts: [
      ...parts.flatMap(({ kind, ...part }): SourceText[] => (isSourceKind(kind) ? [{ kind, ...part }] : [])),
      ...(startArguments
        ? [{ kind: 'script', where: 'service.start in the inventory', text: startArguments } as const]
        : []),
    ],
    /** The properties of the systemd unit. Empty for other service managers. */
    unit: new Map([...properties].map(([, name = '', value = '']) => [name, value])),
    /** Missing files that the service manager needs in order to start etcd. */
    missing: all('missing').map(({ where }) => where),
    /** Executables that the start needs but that are missing or not executable. */
    notRunnable: [...new Set(all('unrunnable').map(({ where }) => where))],
    /** True if etcd is known to be fenced. */
    fenced: all('fenced').length > 0,
    /** The binary that would be started, unless it is in an image. `version` is "" if it fails to run. */
    ...(program && { program: { path: program.where, version: versionIn(program.text) } }),
    ...(settings && {
      running: {
        pid,
        settings,
        /** True if the process has a different root directory from the host. */
        inContainer: all('container').length > 0,
        /** The PID, if the process does not belong to the systemd unit. */
        ...(outside && { outsideUnit: outside.where }),
        /** The process's user, group and supplementary groups as `setpriv` options. */
        user: user?.where ?? '',
        /** The running version; "" if the process is running the binary that would be started. */
        otherVersion: versionIn(all('version')[0]?.text ?? ''),
        /** True if the configuration file was written after the process started. */
        olderThanConfig: all('older').length > 0,
      },
    }),
  }
}

const isSourceKind = (kind: string): kind is SourceText['kind'] =>
  /^(unit|variables|script|words)$/.test(kind)

const versionIn = (text: string): string => /^etcd Version: (\S+)/m.exec(text)?.[1] ?? ''
