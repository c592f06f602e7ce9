import type { Inventory } from '../../../dsl/inventory/inventory.ts'
import { shellCommand } from '../../host/ssh/quote.ts'

/** Joins words to a line for a shell. Quotes only the words that need it, because people read the line. */
export const typed = (words: readonly string[]): string =>
  words.map((word) => (/^[\w@%+:,./-][\w@%+=:,./-]*$/.test(word) ? word : shellCommand([word]))).join(' ')

/** Returns the command that starts a runbook. */
export function runLine(runbook: string, cluster: string, inputs: Readonly<Record<string, string>>): string {
  const given = Object.entries(inputs).flatMap(([name, value]) => ['-i', `${name}=${value}`])
  return typed(['quorate', 'run', runbook, '-c', cluster, ...given])
}

/** Returns the command that runs a script as root on a host, with the login of the worker. */
export function sshLine({ hosts }: Pick<Inventory, 'hosts'>, host: string, script: string): string {
  const remote = hosts[host]?.ssh.sudo ? typed(['sudo', 'sh', '-c', script]) : script
  return typed([...sshWords(hosts, host), remote])
}

/** `-J` would not pass the key and the known hosts on to a bastion. Source: ssh_config(5), `ProxyJump` and TOKENS. */
function sshWords(hosts: Inventory['hosts'], name: string, more: readonly string[] = []): readonly string[] {
  const host = hosts[name]
  if (!host) return ['ssh', ...more, name]
  const { port, user, identity, knownHosts, keyOf, via } = host.ssh
  const target = `[${host.address}]:${port}`
  const proxy = via === undefined ? '' : typed(sshWords(hosts, via, ['-W', target])).replaceAll('%', '%%')
  return [
    'ssh',
    '-i',
    identity,
    '-o',
    `UserKnownHostsFile=${/\s/.test(knownHosts) ? `"${knownHosts}"` : knownHosts}`,
    ...(port === 22 ? [] : ['-p', String(port)]),
    ...(keyOf === undefined ? [] : ['-o', `HostKeyAlias=${port === 22 ? keyOf : `[${keyOf}]:${port}`}`]),
    ...(proxy === '' ? [] : ['-o', `ProxyCommand=${proxy}`]),
    ...more,
    `${user}@${host.address}`,
  ]
}
