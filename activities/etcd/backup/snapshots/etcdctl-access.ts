import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { isLoopback } from '../../../../dsl/util/address.ts'
import { readSettings } from '../../config/files/settings-on-host.ts'
import { readPassword } from '../../access/client/token.ts'
import { shellScript } from '../../../common/shell-script.ts'
import { layoutOn } from '../../access/client/look-up.ts'
import type { ActionContext, Precondition } from '../../../engine/action/action.ts'
import { ActionError, attempt } from '../../../common/failure.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { askScript } from '../../access/host/ask.ts'
import { checkAsPrecondition } from '../../../common/answer-of.ts'
import { clientUrl, type EtcdLayout } from '../../../../dsl/etcd/layout.ts'

/** The credentials for running etcdctl on a member's host. */
export interface EtcdctlAccess {
  /** The certificate and key flags. */
  readonly flags: readonly string[]
  /** The result of `readLogin`. */
  readonly login: string
}

/**
 * Returns credentials for etcdctl on a member's host. etcdctl uses the member's certificate, because Quorate never puts
 * its own keys on a host. That certificate is valid for client authentication, which etcd's HTTP gateway also requires.
 * Throws `ActionError` if the configuration does not specify a certificate and key.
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
 * Returns credentials that let a host query the member on `from`. Any other host uses the same file paths as the
 * member's host. Returns undefined if there is no certificate, or if the other host has no etcdctl or no route.
 */
export async function findEtcdctlAccess(
  context: ActionContext,
  cluster: Cluster,
  { from, host: name }: Readonly<Record<'from' | 'host', string>>,
): Promise<EtcdctlAccess | undefined> {
  const [host, source, layout] = [context.host(name), context.host(from), layoutOn(cluster, from)]
  // From another machine, a loopback address would reach a different etcd.
  if (isLoopback(layout.clientAddress ?? layout.address) && source.address !== host.address) return undefined
  const tried = await attempt(async () => {
    const access = await prepareEtcdctl(source, cluster, layout)
    if (name === from) return access
    const words = [layoutOn(cluster, name).binDir, clientUrl(layout), ...access.flags]
    const { code } = await askScript(host, canAskScript, words, { stdin: `${access.login}\n` })
    return code === 0 ? access : undefined
  })
  return 'why' in tried ? undefined : tried.value
}

const canAskScript = shellScript('etcd/backup/snapshots/can-ask.sh')

/**
 * Returns `USER:PASSWORD`, or "" if authentication is not configured. Pass the value to etcdctl via stdin, never as an
 * argument.
 */
export async function readLogin({ name, auth }: Cluster): Promise<string> {
  return auth ? `${auth.user}:${await readPassword(name, auth)}` : ''
}

export const loginReadable: Precondition<{ readonly cluster: string }> = {
  name: 'login-readable',
  requires: 'The password referenced in the inventory is readable.',
  inputs: ['cluster'],
  check: ({ cluster }, { inventory }) =>
    checkAsPrecondition(() => readLogin(clusterNamed(inventory, cluster))),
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
