import type { EtcdOnHost } from './etcd-on-host.ts'
import type { HostScan } from './host-look.ts'
import { attemptSettings } from '../../config/files/config-file.ts'

/**
 * Finds the etcd run by k3s or RKE2. Both regenerate etcd's configuration on every start, so Quorate must not change
 * it.
 * Source: k3s, `etcd.ETCDConfig` in pkg/daemons/executor; docs.k3s.io, "Backup and Restore"; docs.rke2.io, same title.
 */
export function rancherEtcds({ rancher, processes }: HostScan): readonly EtcdOnHost[] {
  return [...rancher].flatMap(([path, text]) => {
    const settings = attemptSettings('yaml', text)
    if (settings === undefined) return []
    const pod = processes.find(
      ({ name, words }) => name === 'etcd' && words.some((word) => word.endsWith(path)),
    )
    const inside = pod || path.startsWith('/var/lib/rancher/rke2/') ? 'RKE2' : 'k3s'
    const process = inside === 'k3s' ? processes.find(({ name }) => name === 'k3s-server') : pod
    const from = `the ${inside} configuration`
    const dataDir = settings.get('data-dir')?.value ?? ''
    return {
      from,
      inside,
      dataDir,
      service: { manager: 'script' },
      ...(process && { process }),
      settings: new Map([...settings].map(([flag, { value }]) => [flag, value])),
      layout: [{ key: 'dataDir', value: dataDir, from: path }],
      remarks: [
        {
          seen: `etcd is run and managed by ${inside}`,
          hint: 'Quorate leaves its processes and membership alone. See `quorate docs managed` for what it can do.',
        },
      ],
      wanted: [],
    } satisfies EtcdOnHost
  })
}
