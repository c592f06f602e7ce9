import type { Host, Inventory, OpenSshSettings } from '../../../dsl/inventory/inventory.ts'
import { bracketed } from '../../../dsl/util/address.ts'
import { typed } from './quote.ts'

/** Returns `etcd-1 (root@10.0.0.11:22)` or `etcd-1 (ssh db1)`, for messages. */
export function describeHost(host: Host): string {
  const { name, address, ssh } = host
  if (ssh.without) return ssh.without === 'local' ? `${name} (the worker's machine)` : name
  return ssh.openssh
    ? `${name} (ssh ${destinationOf(host)})`
    : `${name} (${ssh.user}@${bracketed(address)}:${ssh.port})`
}

/** Returns `ops@10.0.0.11`, or the name of a host in the SSH configuration. */
export const destinationOf = ({ address, ssh }: Host): string =>
  withUser((ssh.openssh ?? ssh).user, ssh.openssh?.alias ?? address)

const withUser = (user: string | undefined, place: string): string =>
  user === undefined ? place : `${user}@${place}`

/**
 * Returns the `ssh` command for the worker's login. `everywhere` lists options that also apply to bastions. `-J` is not
 * used, because it passes neither these options nor the key to a bastion.
 * Source: ssh_config(5), `ProxyJump` and TOKENS.
 */
export function sshWords(
  hosts: Inventory['hosts'],
  name: string,
  more: readonly string[] = [],
  everywhere: readonly string[] = [],
): readonly string[] {
  const host = hosts[name]
  if (!host) return ['ssh', ...more, name]
  const { address, ssh } = host
  const { config, alias, like, user, port, identity, knownHosts } = ssh.openssh ?? asOpenSsh(host)
  const target = ssh.openssh === undefined ? `[${address}]:${ssh.port}` : farEnd
  const proxy = ssh.via === undefined ? '' : typed(sshWords(hosts, ssh.via, ['-W', target], everywhere))
  const keyOf = alias === undefined ? ssh.keyOf : undefined
  return [
    'ssh',
    ...(config === undefined ? [] : ['-F', config]),
    ...(identity === undefined ? [] : ['-i', identity]),
    ...option('UserKnownHostsFile', knownHosts?.replace(/^.*\s.*$/s, '"$&"')),
    ...(port === undefined ? [] : ['-p', String(port)]),
    ...option('HostName', alias === undefined && like !== undefined ? address : undefined),
    ...option('HostKeyAlias', keyOf && (ssh.port === 22 ? keyOf : `[${keyOf}]:${ssh.port}`)),
    ...option('ProxyCommand', proxy.replaceAll('%', '%%').replace(farEnd, '[%h]:%p') || undefined),
    ...everywhere,
    ...more,
    ...(user?.startsWith('-') === true ? ['--'] : []),
    withUser(user, alias ?? like ?? address),
  ]
}

/** A placeholder for `[%h]:%p`, substituted after percent signs have been escaped. */
const farEnd = '[\u0001]'

const asOpenSsh = ({ ssh: { user, port, identity, knownHosts } }: Host): OpenSshSettings => ({
  user,
  identity,
  knownHosts,
  ...(port !== 22 && { port }),
})

const option = (name: string, value: string | undefined): readonly string[] =>
  value === undefined ? [] : ['-o', `${name}=${value}`]
