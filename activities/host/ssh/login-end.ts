import type { RemoteHost } from './remote-host.ts'
import { shellScript } from '../../common/shell-script.ts'

const endsWithLogin = shellScript('host/ssh/ends-with-login.sh')

/**
 * Returns true if logind kills jobs on a host when the SSH connection closes and the user lacks the root privileges
 * needed to prevent that.
 */
export async function jobsDieOnLogout(host: RemoteHost): Promise<boolean> {
  const argv = ['sh', '-c', `${endsWithLogin}[ "$(id -u)" -ne 0 ] && ends_with_login`]
  return (await host.exec({ reads: true, argv, privileged: true })).code === 0
}
