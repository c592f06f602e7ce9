import { z } from 'zod'
import { initialClusterText } from '../../config/files/member-settings.ts'
import { pathSeen, type Mounts } from '../../config/files/mounts.ts'
import { tlsSettings } from '../bootstrap/plan.ts'
import type { Changes } from '../../config/formats/changes.ts'
import { urlsIn } from '../../config/formats/urls.ts'
import { mapValues } from '../../../../dsl/util/json.ts'
import { type EtcdLayout, peerUrl } from '../../../../dsl/etcd/layout.ts'

/** A member to be switched to TLS. */
export interface PlainMember {
  readonly name: string
  readonly host: string
  readonly layout: EtcdLayout
  readonly settings: ReadonlyMap<string, string>
  /** The member's peer URLs from the member list. */
  readonly peerUrls: readonly string[]
  /** Host directories that etcd sees under a different path. */
  readonly mounts?: Mounts | undefined
}

const byFlag = z.record(z.string(), z.string())

/** The changes to one member in each of the three rounds. */
export const tlsSteps = z.strictObject({
  trust: byFlag.describe(
    'Settings that give the member certificates while its peers still connect without TLS',
  ),
  peers: byFlag.describe('Settings that make its peers use TLS'),
  peersBack: byFlag.describe('Settings that revert `peers`'),
  clients: byFlag.describe('Settings that make TLS mandatory for clients'),
  clientsBack: byFlag.describe('Settings that revert `clients`'),
})
type TlsSteps = z.output<typeof tlsSteps>

/**
 * Plans the migration of a plaintext cluster to TLS in three rounds of restarts, without losing quorum.
 * 1. All members get certificates. Their peer ports still work without TLS, and their client ports accept both.
 * 2. One at a time, each member switches its peer port to TLS and updates its peer URL in the member list. The others
 *    can still connect to it, because they got their certificates in round 1.
 * 3. Unless `plainClients` is set, the client ports stop accepting connections without TLS.
 * Observed on etcd 3.6.16.
 */
export function tlsPlan(members: readonly PlainMember[], files: string, plainClients: boolean) {
  const initialCluster = initialClusterText(
    Object.fromEntries(members.map(({ name, layout }) => [name, secure(peerUrl(layout))])),
  )
  const byName = Object.fromEntries(
    members.map((member) => [member.name, stepsOf(member, files, initialCluster)]),
  )
  const listens = (flag: string) =>
    members.some(({ settings }) => urlsIn(settings.get(flag) ?? 'http://localhost').some(isPlain))
  return {
    /** The rounds that at least one member still needs. */
    needs: {
      trust: members.some(({ name, settings }) => differs(settings, byName[name]?.trust ?? {})),
      peers: members.some(({ peerUrls }) => peerUrls.some(isPlain)) || listens('listen-peer-urls'),
      clients: !plainClients && listens('listen-client-urls'),
    },
    byName,
  }
}

/**
 * Separate HTTP listeners serve every key through the gRPC gateway, and no round closes them. With them, a client port
 * also cannot accept both schemes. Observed on etcd 3.6.16.
 */
export function whyNoRounds({ name, settings }: PlainMember): string | undefined {
  const separate = urlsIn(settings.get('listen-client-http-urls'))
  return separate.length > 0 && [...separate, ...urlsIn(settings.get('listen-client-urls'))].some(isPlain)
    ? `${name} sets listen-client-http-urls, so its clients cannot switch to TLS without an outage. Remove that setting with etcd-reconfigure first, and add it again with https afterwards.`
    : undefined
}

function stepsOf({ settings, layout, mounts }: PlainMember, files: string, initialCluster: string): TlsSteps {
  const clientUrls = urlsIn(settings.get('listen-client-urls'))
  const secured = [...new Set(clientUrls.map(secure))]
  const both = [...new Set([...clientUrls.filter(isPlain), ...secured])]
  const peers = {
    'listen-peer-urls': urlsIn(settings.get('listen-peer-urls')).map(secure).join(','),
    'initial-advertise-peer-urls': secure(peerUrl(layout)),
    'advertise-client-urls': urlsIn(settings.get('advertise-client-urls')).map(secure).join(','),
    'initial-cluster': initialCluster,
  }
  const plain = (urls: string) => urls.replaceAll('https://', 'http://')
  return {
    trust: {
      ...certificateSettings(pathSeen(mounts, files), settings),
      ...(clientUrls.some(isPlain) && { 'listen-client-urls': both.join(',') }),
    },
    peers,
    peersBack: mapValues(peers, plain),
    clients: { 'listen-client-urls': secured.join(',') },
    clientsBack: { 'listen-client-urls': [...secured.map(plain), ...secured].join(',') },
  }
}

/** Returns the settings for certificates in a directory. Files that are already configured keep their paths. */
function certificateSettings(directory: string, settings: ReadonlyMap<string, string>): Changes {
  const wanted = tlsSettings('https', directory)
  return mapValues(wanted, (value, flag) => (flag.endsWith('-file') && settings.get(flag)) || value)
}

function differs(now: ReadonlyMap<string, string>, wanted: Changes): boolean {
  return Object.entries(wanted).some(([flag, value]) => (now.get(flag) ?? '') !== value)
}

function isPlain(url: string): boolean {
  return url.startsWith('http://')
}

function secure(url: string): string {
  return url.replace(/^http:/, 'https:')
}
