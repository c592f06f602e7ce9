import type { Values } from '../../../../dsl/util/json.ts'
import { isLoopback } from '../../../../dsl/util/address.ts'
import type { ScannedHost, SeenCluster } from './clusters.ts'
import { urlsIn } from '../../config/formats/urls.ts'
import { hostOfUrl } from './membership.ts'

/** Finds other systems that refer to a cluster's members: HAProxy backends and API servers. */
export function systemsAround(cluster: SeenCluster, hosts: readonly ScannedHost[]) {
  const endpoints = new Set(
    cluster.seats.flatMap(({ member }) => member.clientUrls).map((url) => url.replace(/^\w+:\/\//, '')),
  )
  const seated = new Set(cluster.seats.map(({ host }) => host?.name))
  return {
    haproxy: hosts.flatMap((host) => backendsOf(host, endpoints)),
    kubeApiserver: hosts.flatMap((host) => apiServersOf(host, endpoints, seated.has(host.name))),
  }
}

/** Source: HAProxy's configuration manual, "server". */
function backendsOf({ name, look }: ScannedHost, endpoints: ReadonlySet<string>): readonly Values[] {
  return [...look.haproxy].flatMap(([path, text]) => {
    let section = ''
    const found = new Set<string>()
    for (const line of text.split('\n')) {
      const [, kind = '', subject = '', address = ''] = /^\s*(\w+)\s+(\S+)(?:\s+(\S+))?/.exec(line) ?? []
      if (kind !== 'server') section = /^(backend|listen)$/.test(kind) ? subject : ''
      else if (section !== '' && endpoints.has(address.replace(/^ipv[46]@/, ''))) found.add(section)
    }
    const reload = ['systemctl', 'reload', 'haproxy.service']
    return [...found].map((backend) => ({ host: name, path, backend, reload }))
  })
}

/** Finds the cluster's API servers. With kubeadm, an API server may use only the local member, over loopback. */
function apiServersOf(
  { name, look }: ScannedHost,
  endpoints: ReadonlySet<string>,
  hasMember: boolean,
): readonly Values[] {
  const namesMembers = (text: string): boolean => {
    const [, servers] = /--etcd-servers[=\s]+["']?([^\s"']+)/.exec(text) ?? []
    return urlsIn(servers).some(
      (url) => endpoints.has(url.replace(/^\w+:\/\//, '')) || (hasMember && isLoopback(hostOfUrl(url))),
    )
  }
  const manifests = [...look.manifests].flatMap(([path, text]) =>
    namesMembers(text) && !path.startsWith('/var/lib/rancher/')
      ? [{ host: name, kind: 'manifest', path }]
      : [],
  )
  const units = look.units.flatMap((unit) => {
    const files = [unit.fragment, ...unit.dropIns, ...unit.environmentFiles]
    const path = files.findLast((file) => namesMembers(look.files.get(file) ?? ''))
    const restart = ['systemctl', 'restart', unit.name]
    return path === undefined ? [] : [{ host: name, kind: 'unit', path, restart }]
  })
  return [...manifests, ...units]
}
