import { bytesText } from '../../../dsl/util/duration.ts'
import { type Answer, no, unknown, unlessProblems } from '../../common/answer.ts'
import { ActionError } from '../../common/failure.ts'
import { type RemoteHost, whyFailed } from '../ssh/remote-host.ts'
import { shellScript } from '../../common/shell-script.ts'

/** Disk space needed for an upcoming write on a host. */
export interface Need {
  /** A directory, which may not exist yet. */
  readonly directory: string
  /** The files go where copies of this data directory are stored, rather than into the directory itself. */
  readonly asCopy?: true
  /** The space must only stay free, so it counts only on a file system that another need uses. */
  readonly isReserve?: true
  readonly bytes: number
  /** A noun phrase for messages, such as "the snapshot". */
  readonly what: string
}

/** A `Need` together with the file system that it will use. */
export interface PlacedNeed extends Need {
  readonly writable: boolean
  readonly freeBytes: number
  readonly mountedOn: string
}

/** Checks whether a host has space for all the given writes. `program` is the path of a binary that must exist. */
export async function hasRoom(host: RemoteHost, needs: readonly Need[], program = ''): Promise<Answer> {
  const placed = await measureRoom(host, needs, program)
  return 'is' in placed ? placed : judgeRoom(host.name, placed)
}

/** Finds the file system of each need, in order. Returns an answer if it cannot. */
export async function measureRoom(
  host: RemoteHost,
  needs: readonly Need[],
  program = '',
): Promise<readonly PlacedNeed[] | Answer> {
  const words = needs.flatMap(({ directory, asCopy }) => [asCopy ? 'copy' : 'in', directory])
  const argv = ['sh', '-c', script, 'room', program, ...words]
  const exited = await host.exec({ reads: true, argv, privileged: true })
  if (exited.code === 80)
    return no(`${program} was not found on ${host.name}. Install it, or fix etcd.binDir in the inventory.`)
  const lines = exited.stdout.split('\n')
  const placed = needs.flatMap((need, at) => {
    const [, writable, freeKiB, mountedOn = '', directory = ''] =
      /^(yes|no) \d+ (\d+) (.*)\t(.*)$/.exec(lines[at] ?? '') ?? []
    if (freeKiB === undefined) return []
    return { ...need, directory, writable: writable === 'yes', freeBytes: Number(freeKiB) * 1024, mountedOn }
  })
  if (placed.length === needs.length) return placed
  return unknown(`Could not determine the free space on ${host.name}: ${whyFailed(exited)}.`)
}

/** Sums the needs per file system and compares each total with the free space. */
export function judgeRoom(host: string, needs: readonly PlacedNeed[]): Answer {
  return unlessProblems(
    needs.map(({ directory, isReserve, writable, freeBytes, mountedOn }) => {
      if (isReserve) return undefined
      if (!writable)
        return `${directory} on ${host} is not writable. Mount it read-write, or set ssh.sudo in the inventory.`
      const here = needs.filter((other) => other.mountedOn === mountedOn)
      const bytes = here.reduce((sum, other) => sum + other.bytes, 0)
      if (bytes < freeBytes) return undefined
      return `Not enough free space on ${host} for ${[...new Set(here.map(({ what }) => what))].join(' and ')}: ${mountedOn} has ${bytesText(freeBytes)} free, but ${bytesText(bytes)} is needed. Free up some space.`
    }),
  )
}

/** Returns the size of a file, or undefined if it does not exist. Throws if the size cannot be determined. */
export async function measureSize(host: RemoteHost, path: string): Promise<number | undefined> {
  const argv = ['sh', '-c', '[ ! -f "$1" ] || wc -c <"$1"', 'size', path]
  const exited = await host.exec({ reads: true, argv, privileged: true })
  if (exited.code !== 0)
    throw new ActionError(`Could not read ${path} on ${host.name}: ${whyFailed(exited)}.`)
  return exited.stdout.trim() === '' ? undefined : Number(exited.stdout)
}

const script = shellScript('host/inspect/room.sh')
