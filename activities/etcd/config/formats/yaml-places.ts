import { compareVersions } from '../../access/client/versions.ts'

/**
 * The key path of a setting in etcd's configuration file. Most flags are top-level keys of the same name. etcd silently
 * ignores unknown keys.
 * Source: etcd 3.4 to 3.7, the `json` tags of `embed.Config`, `securityConfig`, `transport.SocketOpts`,
 * `v3discovery.DiscoveryConfig` and `clientv3.ConfigSpec`, and each version's flags.
 */
export type YamlKeyPath = readonly string[]

const tls = [
  'cert-file',
  'key-file',
  'client-cert-file',
  'client-key-file',
  'client-cert-auth',
  'trusted-ca-file',
  'auto-tls',
]

const client = ['discovery-config', 'client'] as const

const places: ReadonlyMap<string, YamlKeyPath> = new Map<string, YamlKeyPath>([
  ...tls.map((flag): [string, YamlKeyPath] => [flag, ['client-transport-security', flag]]),
  ...tls.map((flag): [string, YamlKeyPath] => [`peer-${flag}`, ['peer-transport-security', flag]]),
  ['client-cert-allowed-hostname', ['client-transport-security', 'allowed-hostname']],
  ['peer-cert-allowed-cn', ['peer-transport-security', 'allowed-cn']],
  ['peer-cert-allowed-hostname', ['peer-transport-security', 'allowed-hostname']],
  ['peer-skip-client-san-verification', ['peer-transport-security', 'skip-client-san-verification']],
  ['socket-reuse-port', ['socket-options', 'reuse-port']],
  ['socket-reuse-address', ['socket-options', 'reuse-address']],
  ['experimental-snapshot-catchup-entries', ['experimental-snapshot-catch-up-entries']],
  ['discovery-token', ['discovery-config', 'token']],
  ['discovery-endpoints', [...client, 'endpoints']],
  ['discovery-dial-timeout', [...client, 'dial-timeout']],
  ['discovery-request-timeout', [...client, 'request-timeout']],
  ['discovery-keepalive-time', [...client, 'keepalive-time']],
  ['discovery-keepalive-timeout', [...client, 'keepalive-timeout']],
  ['discovery-insecure-transport', [...client, 'secure', 'insecure-transport']],
  ['discovery-insecure-skip-tls-verify', [...client, 'secure', 'insecure-skip-tls-verify']],
  ['discovery-cert', [...client, 'secure', 'cert']],
  ['discovery-key', [...client, 'secure', 'key']],
  ['discovery-cacert', [...client, 'secure', 'cacert']],
  ['discovery-user', [...client, 'auth', 'username']],
  ['discovery-password', [...client, 'auth', 'password']],
])

/** Flags that have no key in any version. */
const flagsOnly: ReadonlySet<string> = new Set([
  'client-crl-file',
  'peer-crl-file',
  'config-file',
  'discovery-fallback',
  'version',
  'raft-read-timeout',
  'raft-write-timeout',
  'experimental-peer-skip-client-san-verification',
  'proxy',
  'proxy-dial-timeout',
  'proxy-failure-wait',
  'proxy-read-timeout',
  'proxy-refresh-interval',
  'proxy-write-timeout',
])

/** Flags that gained a key in a later release, mapped to the first version that supports the key. */
const keySince: Readonly<Record<string, string>> = {
  'client-cert-allowed-hostname': '3.5.16',
  'peer-cert-allowed-cn': '3.5.16',
  'peer-cert-allowed-hostname': '3.5.16',
}

/** Returns the key path of a flag, or `undefined` if the configuration file has no key for it. */
export function yamlKeyPath(flag: string): YamlKeyPath | undefined {
  return flagsOnly.has(flag) ? undefined : (places.get(flag) ?? [flag])
}

/** Returns the flag for a key path, or `undefined` if etcd ignores that key. */
export function flagAt(place: YamlKeyPath): string | undefined {
  const path = place.join('/')
  const known = [...places].find(([, each]) => each.join('/') === path)
  if (known) return known[0]
  const [key = ''] = place
  return place.length > 1 || places.has(key) || flagsOnly.has(key) ? undefined : key
}

/** Returns why this etcd version ignores a setting in the configuration file, or `undefined` if it is supported. */
export function whyNotInYaml(flag: string, version?: string): string | undefined {
  if (flagsOnly.has(flag)) return "it is a command-line flag with no equivalent in etcd's configuration file"
  const since = keySince[flag]
  if (since === undefined || version === undefined || compareVersions(version, since) >= 0) return undefined
  return `etcd supports it in the configuration file only from version ${since}, and this is ${version}`
}
