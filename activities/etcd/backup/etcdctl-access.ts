import { clientUrl, type Cluster, type EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import { isLoopback } from '../../../dsl/util/address.ts'
import { readSettings } from '../config/settings-on-host.ts'
import { readPassword } from '../client/token.ts'
import { shellScript } from '../../common/shell-script.ts'
import { layoutOn } from '../client/look-up.ts'
import type { ActionContext, Precondition } from '../../engine/action/action.ts'
import { no, yes } from '../../common/answer.ts'
import { ActionError, attempt } from '../../common/failure.ts'
import { clusterNamed } from '../../common/look-up.ts'
import type { RemoteHost } from '../../host/ssh/remote-host.ts'

/** The credentials of etcdctl on a member's own host. */
export interface EtcdctlAccess {
  /** The flags that name certificate and key. */
  readonly flags: readonly string[]
  /** The result of `readLogin`. */
  readonly login: string
}

/**
 * Returns credentials for etcdctl on a member's host. etcdctl uses the certificate of that etcd, because Quorate puts
 * no key of its own on a host. The certificate is valid for clients: etcd's HTTP gateway needs that too. Throws
 * `ActionError` if the configuration does not name certificate and key.
 */
export async function prepareEtcdctl(
  host: RemoteHost,
  cluster: Cluster,
  layout: EtcdLayout,
): Promise<EtcdctlAccess> {
  const flags = layout.scheme === 'https' ? await certificateFlags(host, layout) : []
  return { login: await readLogin(cluster), flags }
}

/**
 * Returns the credentials with which another host can ask the member on `from`: those of the same paths there. Returns
 * undefined if it cannot, because it has no etcdctl, no such certificate or no way.
 */
export async function prepareEtcdctlOn(
  context: ActionContext,
  cluster: Cluster,
  { from, host: name }: Readonly<Record<'from' | 'host', string>>,
): Promise<EtcdctlAccess | undefined> {
  const [host, source, layout] = [context.host(name), context.host(from), layoutOn(cluster, from)]
  // On another machine, that address would lead to another etcd.
  if (isLoopback(layout.clientAddress ?? layout.address) && source.address !== host.address) return undefined
  const tried = await attempt(async () => {
    const access = await prepareEtcdctl(source, cluster, layout)
    const argv = [
      'sh',
      '-c',
      canAskScript,
      'ask',
      layoutOn(cluster, name).binDir,
      clientUrl(layout),
      ...access.flags,
    ]
    const { code } = await host.exec({ reads: true, argv, stdin: `${access.login}\n`, privileged: true })
    return code === 0 ? access : undefined
  })
  return 'why' in tried ? undefined : tried.value
}

const canAskScript = shellScript('etcd/backup/can-ask.sh')

/** Returns `USER:PASSWORD`, which etcdctl gets by stdin and never as an argument; "" without access control. */
export async function readLogin({ name, auth }: Cluster): Promise<string> {
  return auth ? `${auth.user}:${await readPassword(name, auth)}` : ''
}

export const loginReadable: Precondition<{ readonly cluster: string }> = {
  name: 'login-readable',
  requires: 'The password that the inventory names can be read.',
  inputs: ['cluster'],
  check: async ({ cluster }, { inventory }) => {
    const read = await attempt(() => readLogin(clusterNamed(inventory, cluster)))
    return 'why' in read ? no(read.why) : yes
  },
}

async function certificateFlags(host: RemoteHost, layout: EtcdLayout): Promise<readonly string[]> {
  const settings = await readSettings(host, layout)
  const ca = settings?.get('trusted-ca-file')
  const cert = settings?.get('client-cert-file') ?? settings?.get('cert-file')
  const key = settings?.get('client-key-file') ?? settings?.get('key-file')
  if (!ca || !cert || !key) {
    throw new ActionError(
      `${layout.config.path} on ${host.name} does not set trusted-ca-file, cert-file and key-file, so etcdctl cannot use TLS there. Add the missing settings.`,
    )
  }
  return [`--cacert=${ca}`, `--cert=${cert}`, `--key=${key}`]
}
