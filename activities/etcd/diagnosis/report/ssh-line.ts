import type { Inventory } from '../../../../dsl/inventory/inventory.ts'
import { typed } from '../../../host/ssh/quote.ts'
import { sshWords } from '../../../host/ssh/ssh-words.ts'

/** Returns the command that runs a script as root on a host, using the worker's SSH login. */
export function sshLine({ hosts }: Pick<Inventory, 'hosts'>, host: string, script: string): string {
  const remote = hosts[host]?.ssh.sudo ? typed(['sudo', 'sh', '-c', script]) : script
  const terminal = hosts[host]?.ssh.sudoPassword === undefined ? [] : ['-t']
  return typed([...sshWords(hosts, host, terminal), remote])
}
