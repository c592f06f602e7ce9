import { shellScript } from '../../common/shell-script.ts'

/**
 * Returns a command that validates a new configuration file with `haproxy -c` in place of the current one. The caller
 * appends the path of the new file. The running HAProxy's other files are included, because the new file may depend on
 * them. HAProxy reads each file after `-f`, every `*.cfg` in a directory, and all files after `--`
 * (https://docs.haproxy.org/2.6/management.html#3).
 */
export const checkInPlaceOf = (path: string): readonly string[] => [
  'sh',
  '-c',
  checkScript,
  'haproxy-check',
  path,
]

const checkScript = shellScript('etcd/dependents/haproxy-check.sh')
