import type { EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import type { SettingValues } from '../settings/settings-text.ts'

/** A host's name and its etcd layout. */
export interface Named {
  readonly name: string
  readonly layout: EtcdLayout
}

const sideFiles = ['cert-file', 'key-file', 'trusted-ca-file', 'client-cert-file', 'client-key-file']
const peerFiles = sideFiles.map((flag) => `peer-${flag}`)

/** Flags whose value is the path of a certificate or key. The path may contain the host's name. */
export const tlsPaths: readonly string[] = [...sideFiles, 'client-crl-file', ...peerFiles, 'peer-crl-file']

export const isTlsPath = (flag: string): boolean => tlsPaths.includes(flag)

const tlsSettings = [
  ...tlsPaths,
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
]

export const isTlsSetting = (flag: string): boolean => tlsSettings.includes(flag)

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
export function peersUseTls({ scheme, peerScheme = scheme }: EtcdLayout, settings: SettingValues): boolean {
  return (settings.get('listen-peer-urls') ?? `${peerScheme}:`).includes('https:')
}

/** Returns true if a member uses TLS for client or peer traffic. */
export const usesTls = (layout: EtcdLayout, settings: SettingValues): boolean =>
  layout.scheme === 'https' || peersUseTls(layout, settings)

/** Returns the shared settings that the template has and the host lacks. Includes TLS settings only if TLS is used. */
export function carriedOver(own: SettingValues, model: SettingValues, layout: EtcdLayout): SettingValues {
  const flags = [...ofTheCluster, ...(usesTls(layout, model) ? tlsSettings : [])]
  const wanted = flags.filter((flag) => model.has(flag) && !own.has(flag))
  return new Map(wanted.map((flag) => [flag, model.get(flag) ?? '']))
}

/** Replaces one host's name and address in a path with another host's. */
export function renamedPath(path: string, from: Named, to: Named): string {
  return replacedWord(replacedWord(path, from.layout.address, to.layout.address), from.name, to.name)
}

function replacedWord(text: string, before: string, after: string): string {
  const escaped = before.replace(/[.*+?^${}()|[\]\\]/g, String.raw`\$&`)
  return text.replace(new RegExp(`(?<![A-Za-z0-9.])${escaped}(?![A-Za-z0-9]|\\.[0-9])`, 'g'), () => after)
}
