import type { EtcdLayout } from '../../../dsl/inventory/inventory.ts'

interface UnitAsked {
  readonly cluster: string
  readonly layout: EtcdLayout
  readonly user: string
}

/**
 * Returns a systemd unit for a member. It has etcd report when it is ready, restarts it after a failure, protects it when
 * memory runs out, and confines it to what etcd needs. Flags for the format `unit` are added afterwards. Pure.
 * Source: systemd.service(5), systemd.exec(5); etcd's hardware and tuning guides.
 */
export function unitText({ cluster, layout, user }: UnitAsked): string {
  const { binDir, config, clientPort, peerPort } = layout
  const low = Math.min(clientPort, peerPort) < 1024
  return `# Runs a member of the etcd cluster ${cluster}. Created by Quorate with the cluster. You can change it.

[Unit]
Description=etcd (${cluster})
Documentation=https://etcd.io/docs/
Wants=network-online.target
After=network-online.target

[Service]
Type=notify
User=${user}
${config.format === 'environment' ? `EnvironmentFile=${config.path}\n` : ''}ExecStart=${binDir}/etcd${config.format === 'yaml' ? ` --config-file=${config.path}` : ''}
Restart=on-failure
RestartSec=5
# etcd is ready once it has a quorum. After a power cut, it waits for slower hosts.
TimeoutStartSec=120
LimitNOFILE=65536
OOMScoreAdjust=-900

${low ? 'AmbientCapabilities=CAP_NET_BIND_SERVICE\nCapabilityBoundingSet=CAP_NET_BIND_SERVICE' : 'CapabilityBoundingSet='}
LockPersonality=yes
NoNewPrivileges=yes
${privacy(layout)}PrivateDevices=yes
ProtectControlGroups=yes
ProtectKernelModules=yes
ProtectKernelTunables=yes
RestrictAddressFamilies=AF_INET AF_INET6 AF_UNIX
RestrictSUIDSGID=yes
UMask=0077

[Install]
WantedBy=multi-user.target
`
}

/** Returns the settings that hide directories or make them read-only, unless the member has its files there. */
function privacy({ dataDir, walDir = dataDir, binDir, config }: EtcdLayout): string {
  const written = [dataDir, walDir]
  const all = [...written, binDir, config.path]
  const isIn = (paths: readonly string[], places: readonly string[]) =>
    paths.some((path) => places.some((place) => path.startsWith(`${place}/`)))
  const settings = [
    !isIn(all, ['/home', '/root', '/run/user']) && 'ProtectHome=yes\n',
    !isIn(all, ['/tmp', '/var/tmp']) && 'PrivateTmp=yes\n',
    !isIn(written, ['/boot', '/efi', '/etc', '/usr']) && 'ProtectSystem=full\n',
  ]
  return settings.filter(Boolean).join('')
}
