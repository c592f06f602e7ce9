import { parsePeerMembers } from '../../config/files/peer-membership.ts'
import { isLoopback, normalAddress } from '../../../../dsl/util/address.ts'
import type { EtcdOnHost } from './etcd-on-host.ts'
import { type OutputPart, outputSections } from './host-look.ts'
import { hostnameOf, urlsIn } from '../../config/formats/urls.ts'

export interface FoundMember {
  /** "" for a member that was added and never started. */
  readonly name: string
  readonly peerUrls: readonly string[]
  readonly clientUrls: readonly string[]
}

export interface FoundMembership {
  readonly members: readonly FoundMember[]
  /** True if etcd itself reported the list; false if it was only read from the configuration. */
  readonly certain: boolean
}

/** Returns the host in a URL, normalized for comparison, or "" for an invalid URL. */
export const hostOfUrl = (url: string): string => normalAddress(hostnameOf(url))

/** Returns the address in a member's first peer URL. */
export const addressOf = ({ peerUrls }: FoundMember): string => hostOfUrl(peerUrls[0] ?? '')

/** Builds the arguments of ask-members.sh for a running etcd. */
export function memberListArguments({ settings }: EtcdOnHost): readonly string[] {
  const file = (flag: string) => settings.get(flag) ?? ''
  const listening = urlsIn(settings.get('listen-client-urls'))
  // A member may advertise an address on which it does not listen.
  const onlyLocal = listening.length > 0 && listening.map(hostnameOf).every(isLoopback)
  const [client = ''] = onlyLocal ? listening : urlsIn(settings.get('advertise-client-urls'))
  const [peer = ''] = urlsIn(settings.get('initial-advertise-peer-urls'))
  const files = ['trusted-ca-file', 'cert-file', 'key-file']
  const peerFiles = ['peer-trusted-ca-file', 'peer-cert-file', 'peer-key-file']
  return [client, peer, ...files.map(file), ...peerFiles.map(file)]
}

/** Parses the output of ask-members.sh. Returns undefined if the member did not respond. */
export function membershipIn(output: string): FoundMembership | undefined {
  const answers = outputSections(output).flatMap(membersOf)
  return answers.length === 0 ? undefined : { members: answers, certain: true }
}

/** Source: etcd 3.4 to 3.7, `makeMemberListTable` in etcdctl. */
function membersOf([kind, , text]: OutputPart): readonly FoundMember[] {
  if (kind === 'json') return parsePeerMembers(text) ?? []
  if (kind !== 'lines') return []
  return text.split('\n').flatMap((line) => {
    const [id = '', , name = '', peers, clients] = line.split(', ')
    if (!/^[0-9a-f]+$/.test(id)) return []
    return [{ name, peerUrls: urlsIn(peers), clientUrls: urlsIn(clients) }]
  })
}

/** Returns the member list from an etcd's `initial-cluster` setting. It may be out of date. */
export function membershipWritten({ settings }: EtcdOnHost): FoundMembership {
  const pairs = urlsIn(settings.get('initial-cluster')).map((pair) => /^([^=]*)=(.*)$/.exec(pair) ?? [])
  const names = [...new Set(pairs.flatMap(([, name]) => (name === undefined ? [] : [name])))]
  const own = settings.get('name')
  return {
    certain: false,
    members: names.map((name) => ({
      name,
      peerUrls: pairs.flatMap(([, of, url]) => (of === name && url !== undefined ? [url] : [])),
      clientUrls: name === own ? urlsIn(settings.get('advertise-client-urls')) : [],
    })),
  }
}
