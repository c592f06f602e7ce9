import { type Answer, unknown, unlessProblems } from '../common/answer.ts'
import { diskFunctions } from '../host/look/disk.ts'
import { type RemoteHost, whyFailed } from '../host/ssh/remote-host.ts'

interface Writing {
  /** They need not exist yet. */
  readonly directories: readonly string[]
  /** What is written there, for the message: "etcd 3.6.16". */
  readonly what: string
  /** The free space that each directory needs. */
  readonly bytes?: number
}

/** Answers whether files can be created in directories of a host. */
export async function canWriteIn(
  host: RemoteHost,
  { directories, what, bytes = 0 }: Writing,
): Promise<Answer> {
  if (directories.length === 0) return unlessProblems([])
  const argv = ['sh', '-c', script, 'writable', ...directories]
  const exited = await host.exec({ reads: true, argv, privileged: true })
  const places = [...exited.stdout.matchAll(/^(open|closed) (\d+) (.*)$/gm)]
  if (exited.code !== 0 || places.length !== directories.length)
    return unknown(`It is unknown whether ${host.name} can take ${what}: ${whyFailed(exited)}.`)
  return unlessProblems(
    places.map(([, state, freeKiB, path]) => {
      if (state === 'closed')
        return `${path} on ${host.name} is not writable, and ${what} must be written there. Make it writable, or set ssh.sudo in the inventory.`
      return Number(freeKiB) * 1024 < bytes
        ? `${path} on ${host.name} has ${Math.floor(Number(freeKiB) / 1024)} MiB free, and ${what} needs ${Math.ceil(bytes / 2 ** 20)} MiB. Make room there.`
        : undefined
    }),
  )
}

const script = String.raw`${diskFunctions}
for directory; do
  there=$(existing "$directory")
  if [ -w "$there" ]; then state=open; else state=closed; fi
  echo "$state $(disk_of "$there" | cut -d ' ' -f 2) $there"
done
`
