import { type EtcdOnHost, noEtcdctl } from './etcd-on-host.ts'
import type { HostScan } from './host-look.ts'
import { attemptSettings } from '../config/config-file.ts'

/**
 * Finds the etcd run by k3s or RKE2. Both regenerate etcd's configuration on every start, so Quorate must not change
 * it.
 * The generated service commands only print an error that says so.
 * Source: k3s, `etcd.ETCDConfig` in pkg/daemons/executor; docs.k3s.io, "Backup and Restore"; docs.rke2.io, same title.
 */
export function rancherEtcds({ rancher, processes, programs }: HostScan): readonly EtcdOnHost[] {
  return [...rancher].flatMap(([path, text]) => {
    const settings = attemptSettings('yaml', text)
    if (settings === undefined) return []
    const inside = path.includes('/k3s/') ? 'k3s' : 'RKE2'
    const unit = inside === 'k3s' ? 'k3s.service' : 'rke2-server.service'
    const process = processes.find(({ name, words }) =>
      inside === 'k3s' ? name === 'k3s-server' : name === 'etcd' && words.some((word) => word.endsWith(path)),
    )
    const from = `the ${inside} configuration`
    const [binDir] = programs
    const dataDir = settings.get('data-dir')?.value ?? ''
    return {
      from,
      inside,
      dataDir,
      service: { manager: 'script' },
      ...(process && { process }),
      settings: new Map([...settings].map(([flag, { value }]) => [flag, value])),
      layout: [
        { key: 'service', value: untouchable(inside, unit), from },
        { key: 'config', value: { format: 'yaml', path }, from },
        { key: 'dataDir', value: dataDir, from: path },
        ...(binDir === undefined ? [] : [{ key: 'binDir', value: binDir, from: 'its etcdctl' }]),
      ],
      remarks: [
        {
          seen: `etcd is run and managed by ${inside}`,
          hint: `Quorate can inspect it (etcd-inspect) and, with etcdctl on the host, back it up (etcd-backup). For everything else, use ${inside} itself, for example \`${inside.toLowerCase()} etcd-snapshot\`.`,
        },
        ...(binDir === undefined ? [noEtcdctl] : []),
      ],
      wanted: [],
    } satisfies EtcdOnHost
  })
}

function untouchable(inside: string, unit: string) {
  const refuse = ['sh', '-c', `echo "${inside} runs etcd on this host: use ${inside} itself" >&2; exit 1`]
  const status = ['systemctl', 'is-active', '--quiet', unit]
  return { manager: 'script', status, start: refuse, stop: refuse, enable: refuse, disable: refuse }
}
