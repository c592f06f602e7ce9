import type { EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import { ActionError } from '../../common/failure.ts'
import { type RemoteHost, whyFailed } from '../../host/ssh/remote-host.ts'
import { shellScript } from '../../common/shell-script.ts'

/** A certificate or key that a setting names, with its path on the host. */
export interface TlsFile {
  readonly flag: string
  readonly path: string
}

export interface SeenTlsFile extends TlsFile {
  /** `otherKey`: the key does not belong to its certificate. */
  readonly state: 'missing' | 'unreadable' | 'noKey' | 'otherKey' | 'readable'
  /** The directory on its path that etcd's user cannot enter, or "". */
  readonly behind: string
  /** The certificates in the file. Keys never leave the host. */
  readonly pem: string
}

export interface StartFiles {
  readonly tls: readonly SeenTlsFile[]
  /** The first part of the data that etcd's user cannot write to, or "". */
  readonly unwritable: string
  /** The directory above the data that etcd's user cannot enter, or "". */
  readonly dataBehind: string
  /** A mount point above the data that should be mounted and is not, or "". */
  readonly notMounted: string
  /** True if a running etcd writes to a log that is no longer on the disk. */
  readonly logDeleted: boolean
  /** True if the data directory in the settings is the one in the inventory, also through a link. */
  readonly sameData: boolean
  readonly sameLog: boolean
  readonly unknownUser: boolean
}

interface StartFilesRequest {
  readonly tls: readonly TlsFile[]
  /** Options of `setpriv` for etcd's user, a user of the host as `NAME:GROUP`, or "" for the user of the command. */
  readonly user: string
  /** The directories in the settings, with their paths on the host. */
  readonly dataDir: string
  readonly walDir: string
}

/** Examines the files that etcd opens at its start, as etcd's user where the host allows that. */
export async function readStartFiles(
  host: RemoteHost,
  layout: EtcdLayout,
  asked: StartFilesRequest,
): Promise<StartFiles> {
  const { tls, user, dataDir, walDir } = asked
  const certificateOf = (flag: string) =>
    tls.find((file) => flag.endsWith('key-file') && file.flag === flag.replace('key-file', 'cert-file'))
  const files = tls.flatMap(({ flag, path }) => [path, certificateOf(flag)?.path ?? ''])
  const log = layout.walDir ?? `${layout.dataDir}/member/wal`
  const argv = ['sh', '-c', script, 'files', user, layout.dataDir, dataDir, log, walDir, ...files]
  const exited = await host.exec({ reads: true, argv, privileged: true })
  if (exited.code !== 0)
    throw new ActionError(`The files of etcd on ${host.name} could not be read: ${whyFailed(exited)}.`)
  const [head = '', ...parts] = exited.stdout.split(/^file /m)
  return {
    tls: tls.map((file, index) => {
      const [, state, behind = '', pem = ''] = /^(\w+) ?([^\n]*)\n(.*)$/s.exec(parts[index] ?? '') ?? []
      const known = (['missing', 'unreadable', 'noKey', 'otherKey'] as const).find((each) => each === state)
      return { ...file, state: known ?? 'readable', behind, pem }
    }),
    unwritable: /^unwritable (.*)$/m.exec(head)?.[1] ?? '',
    dataBehind: /^behind (.*)$/m.exec(head)?.[1] ?? '',
    notMounted: /^not-mounted (.*)$/m.exec(head)?.[1] ?? '',
    logDeleted: /^log-deleted$/m.test(head),
    sameData: /^same-data$/m.test(head),
    sameLog: /^same-log$/m.test(head),
    unknownUser: /^no-user$/m.test(head),
  }
}

const script = shellScript('etcd/service/start-files.sh')
