import { yamlText } from '../lab-inventory.ts'
import { hostKinds } from './kinds.ts'
import { manifests } from './kubeadm/node-files.ts'
import { dataDir, environmentFile } from './member.ts'
import type { HostsLabRecord } from './record.ts'

/** Returns the inventory of a hosts lab as YAML. Its paths are relative to the lab's directory. */
export function hostsInventory(lab: HostsLabRecord): string {
  const text = yamlText({
    inventory: 1,
    defaults: {
      ssh: lab.company
        ? { transport: 'openssh', config: 'ssh/config', sudo: true }
        : { user: 'ops', identity: 'ssh/id_ed25519', knownHosts: 'ssh/known_hosts', sudo: true },
      ...(lab.kubernetes === undefined && { etcd: etcdUnderSystemd(lab) }),
    },
    hosts: Object.fromEntries(
      lab.hosts
        .filter(({ kind }) => kind !== 'bastion')
        .map(({ name, address, kind }) => {
          const { etcd } = hostKinds[kind]
          return [name, { address, ...(etcd && { etcd }) }]
        }),
    ),
    clusters: { [lab.cluster]: clusterEntry(lab) },
  })
  return `${head}${text}`
}

const etcdUnderSystemd = ({ tls }: HostsLabRecord) => ({
  scheme: tls ? 'https' : 'http',
  dataDir,
  binDir: '/opt/etcd/current',
  versionsDir: '/opt/etcd',
  service: { manager: 'systemd', unit: 'etcd.service' },
  config: { format: 'environment', path: environmentFile },
})

const head = '# A hosts lab: real hosts on this machine, with an etcd cluster.\n\n'

function clusterEntry({ tls, members, spares, hosts, kubernetes }: HostsLabRecord): object {
  const haproxy = hosts
    .filter(({ kind }) => kind === 'haproxy')
    .map(({ name }) => ({
      host: name,
      path: '/etc/haproxy/haproxy.cfg',
      backend: 'etcd',
      reload: ['systemctl', 'reload', 'haproxy.service'],
    }))
  const kubeApiserver = kubernetes === undefined ? [] : Object.values(members).map(apiServerOn)
  const after = {
    ...(haproxy.length > 0 && { haproxy }),
    ...(kubeApiserver.length > 0 && { kubeApiserver }),
  }
  return {
    members,
    spares,
    ...(kubernetes === undefined ? {} : { etcd: etcdInPods }),
    ...(tls ? { tls: { ca: 'pki/ca.crt', cert: 'pki/client.crt', key: 'pki/client.key' } } : {}),
    binaries: 'binaries',
    ...(Object.keys(after).length === 0 ? {} : { after }),
  }
}

const etcdInPods = { scheme: 'https', dataDir, service: { manager: 'static-pod' } }

const apiServerOn = (host: string) => ({ host, kind: 'manifest', path: `${manifests}/kube-apiserver.yaml` })
