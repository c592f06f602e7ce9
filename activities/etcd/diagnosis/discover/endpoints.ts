import { clientUrl } from '../../../../dsl/etcd/layout.ts'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { timeoutsOf } from '../../../../dsl/inventory/timeouts.ts'
import { isLoopback } from '../../../../dsl/util/address.ts'
import { ActionError, attempt, InputError } from '../../../common/failure.ts'
import type { EtcdMember } from '../../access/client/answers.ts'
import { openChannel } from '../../access/client/channel.ts'
import { etcdEndpoint } from '../../access/client/endpoint.ts'
import { ifAnswered } from '../../access/client/errors.ts'
import { tlsSource } from '../../access/client/tls-files.ts'
import { tokenKeeper, withToken } from '../../access/client/token.ts'
import { createDialer, urlParts } from '../../access/client/way.ts'
import type { Discovery } from './discovery.ts'

/** Discovers a cluster through etcd's API alone. */

export interface EndpointSearch extends Pick<Cluster, 'name' | 'tls' | 'auth'> {
  readonly urls: readonly string[]
  readonly loadBalanced: boolean
  /** The cluster's present entry in the inventory. */
  readonly former: Cluster | undefined
  /** The names of all hosts in the inventory. */
  readonly hosts: readonly string[]
}

export const isEndpoint = (url: string): boolean =>
  /^https?:\/\/[^\s/@?#]+:\d+\/?$/.test(url) && URL.canParse(url)

const mostEndpoints = 20

export async function discoverEndpoints(search: EndpointSearch): Promise<Discovery> {
  const { name, urls, former } = search
  if (urls.length > mostEndpoints) throw new InputError(`Specify at most ${mostEndpoints} endpoints.`)
  const [first, ...others] = await Promise.all(urls.map((url) => ask(search, url)))
  if (!first || others.some(({ clusterId }) => clusterId !== first.clusterId))
    throw new ActionError('These endpoints belong to different clusters. Discover one cluster at a time.')
  const started = first.members.filter((member) => member.name !== '')
  const located = search.loadBalanced
    ? []
    : await Promise.all(started.map((one) => locate(search, one, [first, ...others])))
  const silent = located.filter(({ why }) => why !== undefined)
  // If no other address works, the given one is more likely a Service than the only member that is up.
  const isBalanced =
    search.loadBalanced || (silent.length > 0 && urls.length === 1 && !located.some(({ isOwn }) => isOwn))
  const lost = isBalanced ? undefined : silent.find(({ url }) => url === '')
  if (lost)
    throw new ActionError(`No address was found for ${lost.member}. Pass an endpoint for each member.`)
  const seats = (isBalanced ? [{ member: 'any-member', url: first.url }] : located).map(({ member, url }) => {
    const { address, port: clientPort, secure } = urlParts(url)
    return {
      member,
      url,
      host: hostFor(search, member),
      etcd: { scheme: secure ? 'https' : 'http', address, clientPort },
    }
  })
  const managed = {
    by: first.by ?? former?.managed?.by ?? 'other',
    ...((isBalanced || former?.managed?.loadBalanced) && { loadBalanced: isBalanced }),
  }
  const cluster = {
    managed,
    members: Object.fromEntries(seats.map(({ member, host }) => [member, host])),
    spares: [],
    etcd: Object.fromEntries(seats.map(({ host, etcd }) => [host, etcd])),
  }
  const hosts = seats.map(({ host, etcd: { address } }) => [host, { address, ssh: { transport: 'none' } }])
  return {
    found: { hosts: Object.fromEntries(hosts), clusters: { [name]: cluster } },
    values: seats.map(({ host, url }) => ({
      where: host,
      key: 'endpoint',
      value: url,
      from: urls.includes(url) ? 'the command line' : 'the member list',
    })),
    remarks: isBalanced
      ? [{ where: name, ...balancedRemark }]
      : silent.map(({ member, why = '' }) => ({
          where: member,
          seen: why,
          hint: 'It was added with that address.',
        })),
    certificates: {},
    obstacle: '',
  }
}

const balancedRemark = {
  seen: 'the endpoint is treated as load-balanced, so the members are not reached one by one',
  hint: 'That rules out etcd-maintenance and comparing the members. To use them, pass an endpoint for each member.',
}

/** Returns the client URLs of a cluster's members. */
export const endpointsIn = ({ members, etcd }: Cluster): readonly string[] =>
  Object.values(members).flatMap((host) => (etcd[host] ? clientUrl(etcd[host]) : []))

function hostFor({ name, former, hosts }: EndpointSearch, member: string): string {
  const wanted = member.startsWith(name) ? member : `${name}-${member}`
  let host = wanted
  for (let number = 2; hosts.includes(host); number++) host = `${wanted}-${number}`
  return Object.entries(former?.members ?? {}).find(([known]) => known === member)?.[1] ?? host
}

/** Prefers a member's own address, because a single given endpoint may lead to another member next time. */
async function locate(
  search: EndpointSearch,
  { id, name, clientUrls }: EtcdMember,
  given: readonly [Answered, ...Answered[]],
) {
  const member = name.replace(/[^\w.-]/g, '-').replace(/^[_.-]+|[_.-]+$/g, '') || id
  const { members, url: first, clusterId } = given[0]
  const named = given.find(({ answeredBy }) => answeredBy === id)
  if (named && given.length >= members.length) return { member, url: named.url }
  const isLocal = (url: string) =>
    isLoopback(urlParts(url).address) || /^(0\.0\.0\.0|::)$/.test(urlParts(url).address)
  const isShared = (url: string) => members.some((other) => other.id !== id && other.clientUrls.includes(url))
  // Credentials that were meant for TLS are never sent without it.
  const isUsable = (url: string) =>
    isEndpoint(url) && urlParts(url).secure === urlParts(first).secure && (!isLocal(url) || isLocal(first))
  const own = clientUrls.filter((url) => isUsable(url) && !isShared(url))
  const before = search.former?.etcd[search.former.members[member] ?? '']
  const candidates = [...new Set([...(before ? [clientUrl(before)] : []), ...own])]
  let why = 'It advertises no address of its own.'
  for (const url of candidates) {
    const asked = await attempt(() => ask(search, url))
    if ('value' in asked && asked.value.answeredBy === id && asked.value.clusterId === clusterId)
      return { member, url, isOwn: true }
    why = 'why' in asked ? asked.why : `${url} leads to another member.`
  }
  return named ? { member, url: named.url } : { member, url: candidates[0] ?? '', why }
}

type Answered = Awaited<ReturnType<typeof ask>>

async function ask({ name, tls, auth }: EndpointSearch, url: string) {
  const [host, timeouts] = [urlParts(url).address, timeoutsOf()]
  const opened = openChannel({
    host,
    url,
    way: createDialer(url),
    timeouts,
    ...(tls && { tls: tlsSource(name, tls) }),
  })
  try {
    const channel = auth
      ? withToken(
          opened,
          tokenKeeper(name, auth, () => [opened]),
        )
      : opened
    const endpoint = etcdEndpoint({ host, url, channel, clusterVersion: async () => undefined, timeouts })
    const membership = await endpoint.members(false)
    // Source: k3s, `AddressKey` in pkg/etcd/etcd.go.
    for (const by of ['k3s', 'rke2'])
      if (await ifAnswered(endpoint.key(Buffer.from(`${by}/apiaddresses`), 0, { serializable: true })))
        return { ...membership, url, by }
    return { ...membership, url, by: undefined }
  } finally {
    opened.close()
  }
}
