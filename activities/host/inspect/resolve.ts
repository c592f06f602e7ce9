import { isIP } from 'node:net'
import { ActionError } from '../../common/failure.ts'
import type { RemoteHost } from '../ssh/remote-host.ts'

/**
 * Resolves names on a host. IP addresses are returned unchanged. Link-local addresses (`fe80::1%eth0`) are omitted
 * because other hosts cannot use them.
 */
export async function resolveOnHost(host: RemoteHost, names: readonly string[]): Promise<readonly string[]> {
  const unresolved = names.filter((name) => isIP(name) === 0)
  if (unresolved.length === 0) return names
  const { code, stdout, stderr } = await host.exec({
    reads: true,
    argv: ['sh', '-c', script, 'sh', ...unresolved],
  })
  if (code !== 0)
    throw new ActionError(`${host.name} could not resolve the members' hostnames: ${stderr.trim()}.`)
  const found = stdout.split('\n').filter((line) => isIP(line) !== 0 && !line.includes('%'))
  return [...new Set([...names.filter((name) => isIP(name) !== 0), ...found])]
}

const script = String.raw`
for name; do
  found=$(getent ahosts "$name" | while read -r address rest; do echo "$address"; done)
  [ -n "$found" ] || { echo "no address found for $name" >&2; exit 1; }
  echo "$found"
done
`
