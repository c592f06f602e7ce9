import { scriptCommands } from '../lab-inventory.ts'
import type { LabHostFile } from './host-file.ts'
import { nodeFiles } from './kubeadm/node-files.ts'
import { clientPort, dataDir, environmentFile, flagsText, tlsSettings } from './member.ts'
import { hostAndPort } from './names.ts'
import type { HostsLabRecord, LabHostKind } from './record.ts'
import { readLabScript } from '../script.ts'

const scriptsDir = '/usr/local/sbin'
const packagedUnits = (...names: readonly string[]) =>
  names.map((name) => `/usr/lib/systemd/system/${name}.service`)

interface KindSetup {
  /** Returns the files specific to this kind, excluding the member's configuration. */
  files?(lab: HostsLabRecord): readonly LabHostFile[]
  /** Returns the units to enable, in addition to SSH and networking. */
  units?(lab: HostsLabRecord, host: string): readonly string[]
  /** The host's `etcd` section in the inventory, if the defaults do not apply. */
  readonly etcd?: object
}

export const hostKinds: Readonly<Record<LabHostKind, KindSetup>> = {
  systemd: {
    files: (lab) => [{ path: `${lab.unitDirectory.slice(1)}/etcd.service`, text: etcdUnit }],
    units: (lab, host) =>
      Object.values(lab.members).includes(host) ? [`${lab.unitDirectory}/etcd.service`] : [],
  },
  docker: {
    files: () => [{ path: 'etc/docker/daemon.json', text: dockerSettings }],
    units: () => packagedUnits('containerd', 'docker'),
    etcd: {
      service: { manager: 'docker', container: 'etcd' },
      config: { format: 'yaml', path: '/etc/etcd/etcd.yaml' },
    },
  },
  supervise: {
    files: (lab) => [
      { path: 'etc/systemd/system/svscan.service', text: svscanUnit },
      { path: 'etc/service/etcd/run', text: superviseRun(lab), mode: 0o755 },
      // With this file, daemontools does not start etcd until a member is configured.
      { path: 'etc/service/etcd/down', text: '' },
    ],
    units: () => ['/etc/systemd/system/svscan.service'],
    etcd: {
      service: { manager: 'supervise', directory: '/etc/service/etcd' },
      config: { format: 'script', path: '/etc/service/etcd/run' },
    },
  },
  script: {
    files: scripts,
    etcd: {
      service: { manager: 'script', log: '/var/log/etcd.log', ...scriptCommands(scriptsDir) },
      config: { format: 'script', path: `${scriptsDir}/etcd-start` },
    },
  },
  kubeadm: { files: () => nodeFiles, units: () => packagedUnits('containerd', 'kubelet') },
  haproxy: {
    files: (lab) => [{ path: 'etc/haproxy/haproxy.cfg', text: haproxySettings(lab) }],
    units: () => packagedUnits('haproxy'),
  },
  bastion: {},
}

const etcdUnit = `[Unit]
Description=etcd
After=network-online.target
Wants=network-online.target

[Service]
Type=notify
User=etcd
EnvironmentFile=${environmentFile}
ExecStart=/opt/etcd/current/etcd
Restart=on-failure
RestartSec=1
LimitNOFILE=65536

[Install]
WantedBy=multi-user.target
`

/** Containers use the host's network, so dockerd needs no bridge and no firewall rules. */
const dockerSettings = `${JSON.stringify({ iptables: false, ip6tables: false, bridge: 'none' }, null, 2)}\n`

const svscanUnit = `[Unit]
Description=daemontools

[Service]
ExecStart=/usr/bin/svscan /etc/service
Restart=always

[Install]
WantedBy=multi-user.target
`

const commonFlags = (lab: HostsLabRecord): string => flagsText({ 'data-dir': dataDir, ...tlsSettings(lab) })

const superviseRun = (lab: HostsLabRecord): string => `#!/bin/sh
exec 2>&1
exec setuidgid etcd /opt/etcd/current/etcd \\
  ${commonFlags(lab)}
`

function scripts(lab: HostsLabRecord): LabHostFile[] {
  return Object.entries({
    'etcd-start': `#!/bin/sh
# Starts etcd in the background.
[ ! -e /etc/etcd/disabled ] || { echo "etcd is disabled on this host: run etcd-enable first" >&2; exit 4; }
! ${scriptsDir}/etcd-status >/dev/null || exit 0
cd /
setsid setpriv --reuid=etcd --regid=etcd --clear-groups /opt/etcd/current/etcd \\
  ${commonFlags(lab)} \\
  </dev/null >>/var/log/etcd.log 2>&1 &
echo $! >/run/etcd.pid
`,
    'etcd-stop': readLabScript('hosts/etcd-stop.sh'),
    'etcd-status': `#!/bin/sh
# Exits with 0 if etcd is running, otherwise 3.
pid=$(cat /run/etcd.pid 2>/dev/null) || exit 3
[ "$(cat "/proc/$pid/comm" 2>/dev/null)" = etcd ] || exit 3
`,
    'etcd-enable': '#!/bin/sh\n[ ! -d /etc/etcd ] || { rm -f /etc/etcd/disabled && sync /etc/etcd; }\n',
    'etcd-disable':
      '#!/bin/sh\nmkdir -p /etc/etcd && touch /etc/etcd/disabled && sync /etc/etcd/disabled /etc/etcd /etc\n',
  }).map(([name, text]) => ({ path: `${scriptsDir.slice(1)}/${name}`, text, mode: 0o755 }))
}

/** HAProxy forwards at the TCP level, so clients see the members' own certificates. */
function haproxySettings(lab: HostsLabRecord): string {
  const servers = Object.entries(lab.members).flatMap(([member, on]) =>
    lab.hosts
      .filter(({ name }) => name === on)
      .map(({ address }) => `  server ${member} ${hostAndPort(address, clientPort)} check\n`),
  )
  return `global
  maxconn 2000

defaults
  mode tcp
  timeout connect 2s
  timeout client 5m
  timeout server 5m

frontend clients
  bind :::${clientPort} v4v6
  default_backend etcd

backend etcd
  balance roundrobin
  default-server inter 500ms fall 2 rise 1 on-marked-down shutdown-sessions
${servers.join('')}`
}
