import { bareAddress } from '../../../../dsl/util/address.ts'
import { addressInProc } from '../../../host/inspect/ports.ts'
import { readOutput } from '../../access/host/ask.ts'
import type { EtcdHost } from '../../access/host/etcd-host.ts'

/**
 * Prints the remote address of each established connection to a port, which is given in hex. Fails if nothing listens
 * there, as when a container has its own network. Source: Linux, Documentation/networking/proc_net_tcp.rst.
 */
const script = String.raw`
cat /proc/net/tcp /proc/net/tcp6 2>/dev/null | awk -v port=":$1" '
  substr($2, length($2) - 4) != port { next }
  $4 == "0A" { listens = 1 }
  $4 == "01" { sub(":.*", "", $3); if (!seen[$3]++) print $3 }
  END { exit !listens }' || { echo 'nothing listens on the client port' >&2; exit 1; }
`

/** Returns the addresses that are connected to a member's client port. */
export async function readConnected({ remote, layout }: EtcdHost): Promise<string[]> {
  const port = layout.clientPort.toString(16).toUpperCase().padStart(4, '0')
  const lines = (await readOutput(remote, 'The connections', script, [port])).split('\n').filter(Boolean)
  // A listener on all addresses sees IPv4 clients as IPv4-mapped addresses.
  const addresses = lines.map((hex) => bareAddress(addressInProc(hex.replace(/^0{16}FFFF0000/, ''))))
  return [...new Set(addresses)].toSorted()
}
