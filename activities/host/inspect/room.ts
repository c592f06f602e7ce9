import { bytesText } from '../../../dsl/util/duration.ts'
import { type Answer, no, unknown, unlessProblems } from '../../common/answer.ts'
import { ActionError } from '../../common/failure.ts'
import { type RemoteHost, whyFailed } from '../ssh/remote-host.ts'
import { shellScript } from '../../common/shell-script.ts'

/** Something that is about to be written on a host. */
export interface Need {
  /** A directory, which may not exist yet. */
  readonly directory: string
  /** The files go where the copies of this data directory lie, and not into it. */
  readonly asCopy?: true
  readonly bytes: number
  /** For a sentence: "the snapshot". */
  readonly what: string
}

/** A need with the disk that it falls on. */
export interface PlacedNeed extends Need {
  readonly writable: boolean
  readonly freeBytes: number
  readonly mountedOn: string
}

/** Tells whether a host can write all of some files. `program` is the path of one that it needs for that. */
export async function hasRoom(host: RemoteHost, needs: readonly Need[], program = ''): Promise<Answer> {
  const words = needs.flatMap(({ directory, asCopy }) => [asCopy ? 'copy' : 'in', directory])
  const argv = ['sh', '-c', script, 'room', program, ...words]
  const exited = await host.exec({ reads: true, argv, privileged: true })
  if (exited.code === 80)
    return no(
      `${host.name} has no program ${program}. Install it there, or correct etcd.binDir in the inventory.`,
    )
  const lines = exited.stdout.split('\n')
  const placed = needs.flatMap((need, at) => {
    const [, writable, freeKiB, mountedOn = '', directory = ''] =
      /^(yes|no) \d+ (\d+) (.*)\t(.*)$/.exec(lines[at] ?? '') ?? []
    if (freeKiB === undefined) return []
    return { ...need, directory, writable: writable === 'yes', freeBytes: Number(freeKiB) * 1024, mountedOn }
  })
  if (placed.length === needs.length) return judgeRoom(host.name, placed)
  return unknown(`The free space on ${host.name} could not be read: ${whyFailed(exited)}.`)
}

/** Adds up what falls on one disk. Pure. */
export function judgeRoom(host: string, needs: readonly PlacedNeed[]): Answer {
  return unlessProblems(
    needs.map(({ directory, writable, freeBytes, mountedOn }) => {
      if (!writable)
        return `${directory} on ${host} cannot be written to. Mount it for writing, or set ssh.sudo in the inventory.`
      const here = needs.filter((other) => other.mountedOn === mountedOn)
      const bytes = here.reduce((sum, other) => sum + other.bytes, 0)
      if (bytes < freeBytes) return undefined
      return `There is no room on ${host} for ${here.map(({ what }) => what).join(' and ')}: ${mountedOn} has ${bytesText(freeBytes)} free, and ${bytesText(bytes)} are needed. Make room there.`
    }),
  )
}

/** Returns the size of a file, or undefined if there is none. Throws if the host cannot tell. */
export async function measureSize(host: RemoteHost, path: string): Promise<number | undefined> {
  const argv = ['sh', '-c', '[ ! -f "$1" ] || wc -c <"$1"', 'size', path]
  const exited = await host.exec({ reads: true, argv, privileged: true })
  if (exited.code !== 0)
    throw new ActionError(`${path} on ${host.name} cannot be read: ${whyFailed(exited)}.`)
  return exited.stdout.trim() === '' ? undefined : Number(exited.stdout)
}

const script = shellScript('host/inspect/room.sh')
