import type { RemoteHost } from './remote-host.ts'
import { shellScript } from '../../common/shell-script.ts'

const endsWithLogin = shellScript('host/ssh/ends-with-login.sh')

/**
 * The shell function `leave_login PROGRAM` moves this process into a systemd scope of its own if logind would kill it.
 * This needs root. It uses sudo if PROGRAM, the first word of the job, is `sudo`.
 */
export const leaveLogin = `${endsWithLogin}${String.raw`
leave_login() {
  ends_with_login || return 0
  root=; [ "$1" != sudo ] || root='sudo -n --'
  $root busctl --quiet call org.freedesktop.systemd1 /org/freedesktop/systemd1 org.freedesktop.systemd1.Manager \
    StartTransientUnit 'ssa(sv)a(sa(sv))' "quorate-job-$$-$(date +%s).scope" fail 1 PIDs au 1 "$$" 0 || return 0
  tries=0
  while in_login && [ "$tries" -lt 50 ]; do
    sleep 0.1 2>/dev/null || sleep 1
    tries=$((tries + 1))
  done
}
`}`

/**
 * Returns true if logind kills jobs on a host when the SSH connection ends, and the user has no root rights to avoid
 * it.
 */
export async function jobsEndWithLink(host: RemoteHost): Promise<boolean> {
  const argv = ['sh', '-c', `${endsWithLogin}[ "$(id -u)" -ne 0 ] && ends_with_login`]
  return (await host.exec({ reads: true, argv, privileged: true })).code === 0
}
