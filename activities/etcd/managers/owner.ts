import type { EtcdLayout, Service } from '../../../dsl/inventory/inventory.ts'
import { ActionError } from '../../common/failure.ts'
import { type RemoteHost, whyFailed } from '../../host/ssh/remote-host.ts'
import { containerScript } from '../host/container.ts'
import { shellScript } from '../../common/shell-script.ts'

/**
 * Returns the USER:GROUP that etcd runs as on a host, and that must therefore own its data; "" if nothing tells it.
 * The inventory and the service manager come before the data, which a restore by hand may have left to root.
 */
export async function readOwner(host: RemoteHost, layout: EtcdLayout): Promise<string> {
  const { dataDir, owner, service } = layout
  if (owner !== undefined) return owner
  const [ask, word] = ownerByManager(service)
  const argv = ['sh', '-c', `${ownerFunctions}${ask}${lastResort}`, 'owner', word, dataDir]
  const exited = await host.exec({ reads: true, argv, privileged: true })
  if (exited.code === 0) return exited.stdout.trim()
  throw new ActionError(`The user of etcd on ${host.name} could not be read: ${whyFailed(exited)}.`)
}

/** Returns a script that calls `found` if the manager tells the user, and its first argument. */
function ownerByManager(service: Service): readonly [script: string, word: string] {
  switch (service.manager) {
    case 'systemd':
      return [ofUnit, service.unit]
    case 'static-pod':
      return [ofPod, service.manifest]
    case 'docker':
      return [ofContainer, service.container]
    case 'script':
    case 'supervise':
      return ['found "$(of_data)"\n', '']
  }
}

const ownerFunctions = shellScript('etcd/managers/owner-functions.sh')

/**
 * A unit of root may start etcd through a program that changes the user. A dynamic user exists only while its unit runs.
 * Source: systemd.exec(5), `User=` and `DynamicUser=`.
 */
const ofUnit = String.raw`
user=$(systemctl show --property=User "$1" | sed 's/^User=//')
group=$(systemctl show --property=Group "$1" | sed 's/^Group=//')
if [ "${'$'}{user:-root}" != root ] && own=$(id -gn "$user" 2>/dev/null); then found "$user:${'$'}{group:-$own}"; fi
found "$(of_data)"
found "root:${'$'}{group:-root}"
`

/** The manifest of a stopped pod lies at `keptManifest`. Without `runAsUser`, etcd's image runs as root. */
const ofPod = String.raw`
for manifest in "$1" "$(dirname "$(dirname "$1")")/quorate/$(basename "$1")"; do
  [ -f "$manifest" ] || continue
  number() { sed -n "s/^[^#]*$1\"\{0,1\}: *\([0-9][0-9]*\).*/\1/p" "$manifest" | head -n 1; }
  user=$(number runAsUser) group=$(number runAsGroup)
  [ "${'$'}{user:-0}" -eq 0 ] || found "$user:${'$'}{group:-0}"
  break
done
found root:root
`

/** Data of another user than root comes first, because a container's numbers may be others on the host. */
const ofContainer = String.raw`${containerScript}
owner=$(of_data)
[ "${'$'}{owner%:*}" = root ] || found "$owner"
user=$(field "$(actual)" '{{.Config.User}}')
case $user in '' | *[!0-9:]*) ;; *:*) found "$user" ;; *) found "$user:0" ;; esac
found "$owner"
`

/** A user other than root can give files to nobody else. */
const lastResort = String.raw`[ "$(id -u)" -eq 0 ] || found "$(id -un):$(id -gn)"
exit 0
`
