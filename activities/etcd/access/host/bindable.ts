import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { shellScript } from '../../../common/shell-script.ts'

/**
 * Returns the addresses (`IP:PORT`) that a host cannot listen on, with the reason. Tests each one with etcd's TCP
 * gateway, which listens the same way as etcd but needs no data. All gateways keep running until the last has been
 * tried, so that conflicts between the addresses are detected too.
 */
export async function findUnbindable(
  host: RemoteHost,
  binDir: string,
  addresses: readonly string[],
): Promise<readonly { readonly address: string; readonly why: string }[]> {
  const argv = ['sh', '-c', script, 'sh', `${binDir}/etcd`, ...new Set(addresses)]
  const { stdout } = await host.exec({ reads: true, argv, privileged: true })
  return stdout.split('\n').flatMap((line) => {
    const [, address, why] = /^(\S+) (.*)$/.exec(line) ?? []
    return address === undefined || why === undefined ? [] : [{ address, why }]
  })
}

const script = shellScript('etcd/access/host/bindable.sh')
