import type { SettingValues } from '../formats/settings-text.ts'
import type { EtcdLayout } from '../../../../dsl/etcd/layout.ts'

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

/** Returns the key files in a value of `auth-token`. Source: etcd, `jwtOptions.Parse` in server/auth/options.go. */
export const tokenKeysIn = (value: string): readonly string[] =>
  value.match(/(?<=,(?:pub|priv)-key=)[^,]+/g) ?? []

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

const quota = 'quota-backend-bytes'

/**
 * Settings that must match on all members. The template's values win, because the file on a spare misses every change
 * made to the cluster. The settings in a group are only meaningful together.
 */
const matching = [
  ['auto-compaction-mode', 'auto-compaction-retention'],
  ['heartbeat-interval', 'election-timeout'],
  ['pre-vote'],
  ['strict-reconfig-check'],
  ['max-request-bytes'],
  ['max-txn-ops'],
  ['max-learners'],
  ['auth-token-ttl'],
  ['bcrypt-cost'],
]

/** Settings that are copied only if the host lacks them, because they can depend on its resources, paths or version. */
const inherited = [quota, 'snapshot-count', 'auth-token', 'feature-gates']

export const isClusterWide = (flag: string): boolean => [...matching.flat(), ...inherited].includes(flag)

/** 0 selects the default, and a negative value disables the quota. Source: etcd 3.6, server/storage/quota.go. */
export function quotaOf(settings: SettingValues): number {
  const bytes = Number(settings.get(quota) ?? 0)
  return bytes < 0 ? Infinity : bytes === 0 ? 2 * 2 ** 30 : bytes
}

/** Returns true if a member with these settings uses TLS for peer traffic, which may differ from client traffic. */
export function peersUseTls({ scheme, peerScheme = scheme }: EtcdLayout, settings: SettingValues): boolean {
  return (settings.get('listen-peer-urls') ?? `${peerScheme}:`).includes('https:')
}

/** Returns true if a member uses TLS for client or peer traffic. */
export const usesTls = (layout: EtcdLayout, settings: SettingValues): boolean =>
  layout.scheme === 'https' || peersUseTls(layout, settings)

/**
 * Returns the changes that make a host's settings fit the template's; `null` removes a setting. A smaller quota is
 * raised, because one full member stops all writes. Includes TLS settings only if TLS is used.
 */
export function carriedOver(own: SettingValues, model: SettingValues, layout: EtcdLayout) {
  const flags = [
    ...matching.filter((group) => group.some((flag) => model.has(flag))).flat(),
    ...[...inherited, ...(usesTls(layout, model) ? tlsSettings : [])].filter((flag) => !own.has(flag)),
    ...(quotaOf(own) < quotaOf(model) ? [quota] : []),
  ]
  const differing = flags.filter((flag) => own.get(flag) !== model.get(flag))
  return new Map(differing.map((flag) => [flag, model.get(flag) ?? null]))
}

/** Replaces one host's name and address in a path with another host's. */
export function renamedPath(path: string, from: Named, to: Named): string {
  return replacedWord(replacedWord(path, from.layout.address, to.layout.address), from.name, to.name)
}

function replacedWord(text: string, before: string, after: string): string {
  const escaped = before.replace(/[.*+?^${}()|[\]\\]/g, String.raw`\$&`)
  return text.replace(new RegExp(`(?<![A-Za-z0-9.])${escaped}(?![A-Za-z0-9]|\\.[0-9])`, 'g'), () => after)
}
