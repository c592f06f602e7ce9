import { type Answer, no, unknown, yes } from '../../common/answer.ts'
import { type RemoteHost, whyFailed } from '../ssh/remote-host.ts'

/** Checks whether a host can store job files. Changes nothing. */
export async function canStoreJob(host: RemoteHost): Promise<Answer> {
  const argv = ['sh', '-c', script, 'work', host.workDir]
  const exited = await host.exec({ reads: true, argv, privileged: true })
  if (exited.code === 0) return yes
  const where = `${host.workDir} on ${host.name}`
  if (exited.code !== 3)
    return unknown(`Could not determine whether ${where} is usable: ${whyFailed(exited)}.`)
  return no(
    `The run stores its job files in ${where}, but ${exited.stdout.trim()}. Fix this on the host, or set a different workDir in the inventory.`,
  )
}

/** The login user writes the files. If that user is root, the file system's reserved blocks count as free. */
const script = String.raw`
dir=$1
while [ ! -e "$dir" ]; do dir=$(dirname "$dir"); done
[ -w "$dir" ] || { echo "$dir is read-only"; exit 3; }
free=%a; [ "${'$'}{SUDO_UID:-$(id -u)}" -ne 0 ] || free=%f
case $(stat -f -c "%b $free" "$dir" 2>/dev/null) in [1-9]*' '[0-9]) echo "the disk containing $dir is full"; exit 3 ;; esac
exit 0
`
