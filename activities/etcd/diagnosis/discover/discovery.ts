import { withPath } from '../../../../dsl/inventory/backup-settings.ts'
import type { FoundHost, FoundInventory } from './found-inventory.ts'
import type { Host, Inventory, OpenSshSettings } from '../../../../dsl/inventory/inventory.ts'
import { certificateFor } from './client-certificate.ts'
import {
  type ScannedHost,
  byName,
  groupIntoClusters,
  type DiscoveredMember,
  type SeenCluster,
} from './clusters.ts'
import { clusterEntryOf, managersOf } from './draw-cluster.ts'
import { clusterNames, freeName, hostNames } from './names.ts'
import { clusterRemarks, hostRemarks, type Silent, silentRemarks } from './remarks.ts'
import { type HowLoggedIn, sshRemarks } from './ssh-remarks.ts'
import { addressOf } from './membership.ts'
import { defined } from '../../../../dsl/util/json.ts'

/** Everything that the hosts and members reported. */
export type Discovery = Readonly<ReturnType<typeof discoveryOf>>

interface Answers {
  readonly hosts: readonly (ScannedHost & {
    readonly host: Host
    readonly session: HowLoggedIn & { readonly via: Readonly<Record<string, Host>> }
  })[]
  readonly silent: readonly Silent[]
  readonly inventory: Pick<Inventory, 'hosts' | 'clusters'>
  /** Formats a local file path for the inventory. */
  readonly shown: (path: string) => string
  /** The name for a new cluster. */
  readonly cluster?: string | undefined
  readonly nowMs: number
}

/** Converts the collected data into inventory entries. */
export function discoveryOf(answers: Answers) {
  const { hosts, silent, nowMs } = answers
  const clusters = groupIntoClusters(hosts)
  const names = clusterNames(clusters, answers.inventory, answers.cluster)
  const absent = absentHosts(answers, clusters)
  const described = new Set(
    Object.values(answers.inventory.clusters).flatMap(({ etcd }) => Object.keys(etcd)),
  )
  const absentNames = [...absent.values()].map(({ name }) => name)
  const entries = hostNames(clusters, answers.inventory, [...hosts.map(({ name }) => name), ...absentNames])
  const around = { hosts, absent, entries, takesSpares: clusters.length === 1, described }
  const drawn = clusters.map((cluster, at) => {
    const certificate = certificateFor(cluster, nowMs)
    return { cluster, name: names[at] ?? 'etcd', certificate, ...clusterEntryOf(cluster, around) }
  })
  return {
    found: {
      hosts: hostEntries(answers, [...absent.values()], entries),
      clusters: Object.fromEntries(drawn.map(({ name, found }) => [name, found])),
    },
    values: drawn.flatMap(({ values }) => values),
    remarks: [
      ...drawn.flatMap(({ cluster, name, certificate }) => clusterRemarks(name, cluster, certificate)),
      ...silentRemarks(silent, new Set([...absent.values()].map(({ host }) => host))),
      ...hostRemarks(hosts, clusters, bareSpares(hosts, described, drawn)),
      ...sshRemarks(
        hosts.map(({ name, host, session }) => ({ name, isOpenSsh: !!host.ssh.openssh, how: session })),
      ),
    ],
    /** A client certificate for each cluster with TLS, keyed by cluster name. */
    certificates: Object.fromEntries(
      drawn.flatMap(({ name, certificate }) => (certificate ? [[name, certificate] as const] : [])),
    ),
    /** A sentence that explains why no inventory can be generated, or "" if one can. */
    obstacle: obstacleIn(clusters),
  }
}

function obstacleIn(clusters: readonly SeenCluster[]): string {
  if (clusters.length === 0) return 'No etcd was found on these hosts.'
  // Without the member list, other members may have been missed.
  const guessed = clusters.filter(({ certain }) => !certain).flatMap(({ seats }) => seats)
  const hidden = guessed.find(({ etcd }) => etcd?.process?.directory === '')?.host?.name
  return hidden === undefined
    ? ''
    : `Could not list the members because this user is not allowed to inspect etcd on ${hidden}. Log in as root or give the user sudo access. If sudo needs a password, use --sudo-password.`
}

type Entry = { readonly name: string; readonly host: Host }

/** Returns the member hosts that did not respond, with the names assigned to them. */
function absentHosts(
  { hosts, silent, inventory }: Answers,
  clusters: readonly SeenCluster[],
): ReadonlyMap<DiscoveredMember, Entry> {
  const taken = new Set(hosts.map(({ name }) => name))
  const seats = clusters.flatMap((cluster) => cluster.seats).filter(({ host }) => host === undefined)
  return new Map(
    seats.flatMap((seat) => {
      const host = silent.find((each) => each.host.address === addressOf(seat.member))?.host
      if (host === undefined) return []
      const isKnown = Object.hasOwn(inventory.hosts, host.name) && !taken.has(host.name)
      const name = isKnown ? host.name : freeName([seat.member.name, host.name], taken)
      taken.add(name)
      return [[seat, { name, host }] as const]
    }),
  )
}

/** Returns all hosts for the inventory, including jump hosts. */
function hostEntries(
  { hosts, silent, shown }: Answers,
  absent: readonly Entry[],
  entries: ReadonlyMap<DiscoveredMember, string>,
): FoundInventory['hosts'] {
  const reached = [...hosts.map(({ host, session: { via } }) => ({ host, via })), ...silent]
  const used = new Set(reached.map(({ host }) => host.ssh.via))
  const jumps = reached.flatMap(({ via }) => Object.values(via)).filter(({ name }) => used.has(name))
  const all = [
    ...jumps.map((host) => ({ name: host.name, host })),
    ...absent,
    ...hosts,
    ...hosts.flatMap((asked) =>
      [...entries].filter(([seat]) => seat.host === asked).map(([, name]) => ({ name, host: asked.host })),
    ),
  ].toSorted((one, other) => byName(one.name, other.name))
  return Object.fromEntries(all.map(({ name, host }) => [name, hostEntry(host, shown)]))
}

function hostEntry({ address, workDir, ssh }: Host, shown: Answers['shown']): FoundHost {
  const { openssh, passphrase, sudoPassword, sudo, copy, via } = ssh
  const { config, alias, like, port, user, identity, knownHosts }: OpenSshSettings = openssh ?? ssh
  const written = {
    transport: openssh && 'openssh',
    config: config && shown(config),
    alias,
    like,
    port,
    user,
    sudo,
    sudoPassword: sudo ? sudoPassword && withPath(sudoPassword, shown) : undefined,
    copy,
    identity: identity && shown(identity),
    passphrase: passphrase && withPath(passphrase, shown),
    knownHosts: knownHosts && shown(knownHosts),
    via,
  }
  return { address, ssh: defined(written), ...(workDir !== '/var/lib/quorate' && { workDir }) }
}

/** Returns new spares that have no etcd service. Static pods need none, because a run writes the manifest. */
function bareSpares(
  hosts: Answers['hosts'],
  described: ReadonlySet<string>,
  drawn: readonly { readonly cluster: SeenCluster; readonly found: FoundInventory['clusters'][string] }[],
): ReadonlySet<string> {
  const bare = new Set(hosts.flatMap(({ name, etcds }) => (etcds.length === 0 ? [name] : [])))
  const spares = drawn.flatMap(({ cluster, found }) =>
    managersOf(cluster).has('static-pod') ? [] : found.spares,
  )
  return new Set(spares.filter((name) => bare.has(name) && !described.has(name)))
}
