import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { readOutput } from './ask.ts'

export const bootIdFile = '/proc/sys/kernel/random/boot_id'

/**
 * Addresses do not identify a machine, and clones share /etc/machine-id. Containers see the boot ID of their host. The
 * hosts of a process lab stand for separate machines.
 */
const machineScript = `{ cat ${bootIdFile} 2>/dev/null || uname -n; printenv QUORATE_LAB; } | tr -d '\\n'`

export function readMachineId(host: RemoteHost): Promise<string> {
  return readOutput(host, 'The boot ID', machineScript, [])
}
