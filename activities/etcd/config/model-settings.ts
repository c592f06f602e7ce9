import type { EtcdLayout } from '../../../dsl/inventory/inventory.ts'

/** A host's name and its etcd layout. */
export interface Named {
  readonly name: string
  readonly layout: EtcdLayout
}

/** Flags whose value is the path of a certificate or key. The path may contain the host's name. */
export const tlsPaths = [
  'cert-file',
  'key-file',
  'trusted-ca-file',
  'client-cert-file',
  'client-key-file',
  'client-crl-file',
  'peer-cert-file',
  'peer-key-file',
  'peer-trusted-ca-file',
  'peer-client-cert-file',
  'peer-client-key-file',
  'peer-crl-file',
] as const

export const isTlsPath = (flag: string): boolean => tlsPaths.some((path) => path === flag)

const tlsRules = [
  'client-cert-auth',
  'peer-client-cert-auth',
  'auto-tls',
  'peer-auto-tls',
  'cipher-suites',
  'peer-cert-allowed-cn',
  'peer-cert-allowed-hostname',
  'client-cert-allowed-hostname',
  'peer-skip-client-san-verification',
  'tls-min-version',
  'tls-max-version',
  'self-signed-cert-validity',
] as const

export const isTlsSetting = (flag: string): boolean =>
  [...tlsPaths, ...tlsRules].some((each) => each === flag)

/** Settings that should be the same on all members, so that a member behaves the same on its new host. */
const ofTheCluster = [
  'quota-backend-bytes',
  'auto-compaction-mode',
  'auto-compaction-retention',
  'snapshot-count',
  'heartbeat-interval',
  'election-timeout',
  'pre-vote',
  'strict-reconfig-check',
  'max-request-bytes',
  'max-txn-ops',
  'max-learners',
  'auth-token',
  'auth-token-ttl',
  'bcrypt-cost',
  'feature-gates',
] as const

/** Returns true if a member with these settings uses TLS for peer traffic, which may differ from client traffic. */
export function peersUseTls(
  { scheme, peerScheme = scheme }: EtcdLayout,
  settings: ReadonlyMap<string, string>,
): boolean {
  return (settings.get('listen-peer-urls') ?? `${peerScheme}:`).includes('https:')
}

/** Returns true if a member uses TLS for client or peer traffic. */
export const usesTls = (layout: EtcdLayout, settings: ReadonlyMap<string, string>): boolean =>
  layout.scheme === 'https' || peersUseTls(layout, settings)

/** Returns the shared settings that the template has and the host lacks. Includes TLS settings only if TLS is used. */
export function carriedOver(
  own: ReadonlyMap<string, string>,
  model: ReadonlyMap<string, string>,
  layout: EtcdLayout,
): ReadonlyMap<string, string> {
  const flags: readonly string[] = [
    ...ofTheCluster,
    ...(usesTls(layout, model) ? [...tlsPaths, ...tlsRules] : []),
  ]
  const wanted = flags.filter((flag) => model.has(flag) && !own.has(flag))
  return new Map(wanted.map((flag) => [flag, model.get(flag) ?? '']))
}

/** Replaces one host's name and address in a path with another host's. */
export function renamedPath(path: string, from: Named, to: Named): string {
  const pairs = [
    [from.layout.address, to.layout.address],
    [from.name, to.name],
  ] as const
  return pairs.reduce((text, [before, after]) => replacedWord(text, before, after), path)
}

function replacedWord(text: string, before: string, after: string): string {
  const escaped = before.replace(/[.*+?^${}()|[\]\\]/g, String.raw`\$&`)
  return text.replace(new RegExp(`(?<![A-Za-z0-9.])${escaped}(?![A-Za-z0-9]|\\.[0-9])`, 'g'), () => after)
}
