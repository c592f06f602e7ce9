import { shellScript } from '../../common/shell-script.ts'

/**
 * Returns a command that checks a new configuration file with `haproxy -c` in place of the present one. The path of the
 * new file must be appended. The file is checked together with the other files of the running HAProxy, because it may
 * depend on them. HAProxy reads each file after `-f`, every `*.cfg` of a directory, and all files after `--`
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
