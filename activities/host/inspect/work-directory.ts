import { type Answer, no, unknown, yes } from '../../common/answer.ts'
import { type RemoteHost, whyFailed } from '../ssh/remote-host.ts'

/** Tells whether a host can store the files of a job. Changes nothing. */
export async function canStoreJob(host: RemoteHost): Promise<Answer> {
  const argv = ['sh', '-c', script, 'work', host.workDir]
  const exited = await host.exec({ reads: true, argv, privileged: true })
  if (exited.code === 0) return yes
  const where = `${host.workDir} on ${host.name}`
  if (exited.code !== 3) return unknown(`It is unknown whether ${where} can be used: ${whyFailed(exited)}.`)
  return no(
    `The run notes its commands in ${where}, and ${exited.stdout.trim()}. Correct that there, or name another workDir in the inventory.`,
  )
}

/** The user of the login writes the files. If that is root, it may use the blocks that are kept from other users. */
const script = String.raw`
dir=$1
while [ ! -e "$dir" ]; do dir=$(dirname "$dir"); done
[ -w "$dir" ] || { echo "$dir is read-only"; exit 3; }
free=%a; [ "${'$'}{SUDO_UID:-$(id -u)}" -ne 0 ] || free=%f
case $(stat -f -c "%b $free" "$dir" 2>/dev/null) in [1-9]*' '[0-9]) echo "the disk of $dir is full"; exit 3 ;; esac
exit 0
`
