import type { Oddity } from './entry.ts'
import { github, kubespray, manual } from './sources.ts'
import type { Setup } from './setup.ts'
import type { Site } from './site.ts'
import { pauseMembers, type Slowness, starveHosts, starveWorker, throttleDisks } from './slowness.ts'

/** Returns a `shape` that overrides fields of the setup. */
const set = (fields: Partial<Setup>) => (setup: Setup) => Object.assign(setup, fields)
const settings = (flags: Record<string, string>) => (setup: Setup) => setup.settings.push(() => flags)
const script = (text: string) => (setup: Setup) => setup.scripts.push(text)
const afterwards = (step: (site: Site) => Promise<unknown>) => (setup: Setup) => setup.afterwards.push(step)
const ownMachines = ({ oneMachine }: Setup): boolean => !oneMachine

const sshd = (lines: string): string =>
  `printf '${lines}\\n' >>/etc/ssh/sshd_config.d/00-odd.conf; systemctl restart ssh.service`

/** Bind-mounts a directory that looks like a new file system on the data directory. The mount survives a reboot. */
export const mountData = `
mkdir -p "/var/lib/disk-$host/lost+found" "$data"
chmod 700 "/var/lib/disk-$host/lost+found"
unit=$(systemd-escape --path --suffix=mount "$data")
printf '[Mount]\\nWhat=/var/lib/disk-%s\\nWhere=%s\\nOptions=bind\\n[Install]\\nRequiredBy=local-fs.target\\n' "$host" "$data" \\
  >"/etc/systemd/system/$unit"
systemctl enable --quiet --now "$unit"
mountpoint -q "$data"`

const tlsToDropIn = `
mkdir -p "/etc/systemd/system/$unit.d"
{ echo '[Service]'; sed -n -E '/_FILE=|CERT_AUTH=/s/.*/Environment="&"/p' "$config"; } >"/etc/systemd/system/$unit.d/30-certs.conf"
sed -i -E '/_FILE=|CERT_AUTH=/d' "$config"
systemctl daemon-reload`

const installers: readonly Oddity[] = [
  {
    name: 'debian-package',
    source: "etcd.service and /etc/default/etcd in Debian's etcd-server 3.4.23-4",
    decides: ['data directory', 'configuration', 'command', 'programs'],
    shape(setup) {
      Object.assign(setup, { dataDir: '/var/lib/etcd/default', configPath: '/etc/default/etcd' })
      Object.assign(setup, { programs: 'files', binDir: '/usr/bin' })
      setup.execStart = (program) => `${program} $DAEMON_ARGS`
      setup.service.push('Environment=DAEMON_ARGS=', 'Environment=ETCD_NAME=%H', 'Restart=on-abnormal')
      setup.service.push('Environment=ETCD_DATA_DIR=/var/lib/etcd/default')
    },
  },
  {
    name: 'started-by-bash',
    source: github('unixhot/salt-kubebin', 1),
    decides: ['command'],
    shape: set({ execStart: (program) => `/bin/bash -c "GOMAXPROCS=1 ${program}"` }),
  },
  {
    name: 'quoted-values',
    source: 'vitabaks/autobase, automation/roles/etcd/templates/etcd.conf.j2',
    decides: ['configuration'],
    shape: set({ format: 'quoted', configPath: '/etc/etcd/etcd.conf' }),
  },
  {
    name: 'flags-in-unit',
    source: 'kelseyhightower/kubernetes-the-hard-way, docs/07-bootstrapping-etcd.md',
    decides: ['configuration', 'command'],
    shape: set({ format: 'unit', unitDirectory: '/etc/systemd/system' }),
  },
  {
    name: 'yaml-file',
    source: 'etcd-io/etcd, etcd.conf.yml.sample',
    decides: ['configuration', 'command'],
    shape: set({ format: 'yaml', configPath: '/etc/etcd/etcd.conf.yml' }),
  },
  {
    name: 'runs-as-root',
    source: kubespray('etcd-host.service.j2'),
    decides: ['user'],
    shape: set({ user: 'root' }),
  },
  {
    name: 'always-restarted',
    source: 'etcd-io/etcd, contrib/systemd/etcd.service',
    shape: (setup) => setup.service.push('Restart=always', 'RestartSec=10s'),
  },
  {
    name: 'unit-in-etc',
    source: 'kubernetes-retired/etcdadm, constants/constants.go',
    shape(setup) {
      setup.unitDirectory = '/etc/systemd/system'
      setup.service.push('TimeoutStartSec=0')
    },
  },
  {
    name: 'linked-programs',
    source: github('kubernetes-retired/etcdadm', 2),
    decides: ['programs'],
    shape: set({ programs: 'links', binDir: '/opt/bin' }),
  },
  {
    name: 'copied-programs',
    source: 'kelseyhightower/kubernetes-the-hard-way, docs/07-bootstrapping-etcd.md',
    decides: ['programs'],
    shape: set({ programs: 'files', binDir: '/usr/local/bin' }),
  },
  {
    name: 'named-like-hosts',
    source: 'vitabaks/autobase, automation/roles/etcd/templates/etcd.conf.j2',
    shape: set({ memberName: (number) => `h${number}` }),
  },
]

const disks: readonly Oddity[] = [
  {
    name: 'mount-point',
    source: github('openshift/openshift-ansible', 2317),
    decides: ['mount'],
    shape: script(mountData),
  },
  {
    name: 'own-disk',
    source: github('Azure/acs-engine', 636),
    decides: ['mount', 'data directory'],
    shape: (setup) => [set({ dataDir: '/mnt/etcddisk' })(setup), setup.scripts.push(mountData)],
  },
  {
    name: 'linked-data',
    source: github('rancher/k3os', 621),
    decides: ['mount'],
    shape: script(
      'mkdir -p "/var/lib/ssd/$host" "${data%/*}"; [ ! -d "$data" ] || rmdir "$data"; ln -s "/var/lib/ssd/$host" "$data"',
    ),
  },
  {
    name: 'log-apart',
    source: manual('op-guide/configuration'),
    shape: set({ walDir: '/var/lib/etcd-wal/wal' }),
  },
  {
    name: 'data-in-home',
    source: github('kubernetes/kubernetes', 4021),
    shape: afterwards((site) => site.onMembers('cp /etc/skel/.profile /etc/skel/.bashrc "$data/"')),
  },
  {
    name: 'bitnami-layout',
    source: `${github('bitnami/charts', 5759)} and 6131`,
    decides: ['data directory', 'user'],
    shape(setup) {
      Object.assign(setup, { dataDir: '/var/lib/bitnami/etcd/data', user: '1001' })
      setup.scripts.push(
        'getent passwd 1001 >/dev/null || useradd --uid 1001 --user-group --no-create-home app',
      )
    },
  },
  {
    name: 'one-machine',
    source: 'etcd-io/etcd, Procfile',
    decides: ['machines'],
    fits: ({ clientPorts, peerPorts, size }) => clientPorts.length + peerPorts.length === 2 && size > 1,
    shape: set({ oneMachine: true }),
  },
]

const urls: readonly Oddity[] = [
  {
    name: 'two-peer-urls',
    source: github('etcd-io/etcd', 8383),
    decides: ['peer ports'],
    shape: set({ peerPorts: [2380, 7001] }),
  },
  {
    name: 'two-client-urls',
    source: github('etcd-io/etcd', 2720),
    decides: ['client ports'],
    shape: set({ clientPorts: [2379, 4001] }),
  },
  {
    name: 'old-ports',
    source: github('etcd-io/etcd', 2858),
    decides: ['client ports', 'peer ports'],
    shape: set({ clientPorts: [4001], peerPorts: [7001] }),
  },
  {
    name: 'listens-everywhere',
    source: github('etcd-io/etcd', 11220),
    decides: ['listeners'],
    shape: set({ clientListeners: () => ['0.0.0.0'], peerListeners: () => ['0.0.0.0'] }),
  },
  {
    name: 'loopback-too',
    source: kubespray('etcd.env.j2'),
    decides: ['listeners'],
    shape: set({ clientListeners: ({ address }) => [address, '127.0.0.1'] }),
  },
  {
    name: 'names-in-urls',
    source: github('etcd-io/etcd', 7533),
    shape: set({ advertised: ({ machine }) => machine }),
  },
  {
    name: 'metrics-listener',
    source: github('etcd-io/etcd', 14497),
    fits: ownMachines,
    shape: settings({ 'listen-metrics-urls': 'http://127.0.0.1:2381' }),
  },
  { name: 'ipv6-only', source: github('kubernetes-sigs/kubespray', 5649), shape: set({ ipv6: true }) },
]

const security: readonly Oddity[] = [
  {
    name: 'no-tls',
    source: 'etcd-io/etcd, Procfile',
    decides: ['client TLS', 'peer TLS'],
    shape: set({ clientTls: 'none', peerTls: 'none' }),
  },
  {
    name: 'plain-peers',
    source: manual('op-guide/security'),
    decides: ['peer TLS'],
    shape: set({ peerTls: 'none' }),
  },
  {
    name: 'self-signed-peers',
    source: manual('op-guide/clustering'),
    decides: ['peer TLS'],
    shape: set({ peerTls: 'auto' }),
  },
  {
    name: 'no-client-certificates',
    source: manual('op-guide/security'),
    decides: ['client TLS'],
    shape: set({ clientTls: 'server' }),
  },
  {
    name: 'certificate-per-host',
    source: kubespray('etcd.env.j2'),
    shape: set({
      pki(host) {
        const [cert, key] = [`/etc/ssl/etcd/member-${host}.pem`, `/etc/ssl/etcd/member-${host}-key.pem`]
        return { ca: '/etc/ssl/etcd/ca.pem', cert, key, peerCert: cert, peerKey: key }
      },
    }),
  },
  {
    name: 'tls-in-drop-in',
    source: github('etcd-io/etcd', 7911),
    decides: ['configuration'],
    shape: afterwards((site) => site.onMembers(tlsToDropIn, site.places)),
  },
  {
    name: 'password',
    source: manual('op-guide/authentication/rbac'),
    decides: ['access control'],
    shape: set({ auth: 'password' }),
  },
  {
    name: 'user-in-certificate',
    source: manual('op-guide/authentication/rbac'),
    decides: ['access control', 'client TLS'],
    shape: set({ auth: 'certificate' }),
  },
]

const leftOvers: readonly Oddity[] = [
  {
    name: 'slow-elections',
    source: 'vitabaks/autobase, automation/roles/etcd/templates/etcd.conf.j2',
    shape: settings({ 'election-timeout': '5000', 'heartbeat-interval': '1000' }),
  },
  {
    name: 'removed-flag-in-variables',
    source: kubespray('etcd.env.j2'),
    fits: ({ format }) => format !== 'unit',
    shape: settings({ proxy: 'off', 'auto-compaction-retention': '8', metrics: 'basic' }),
  },
  {
    name: 'discovery-left',
    source: github('etcd-io/etcd', 4671),
    fits: ({ version, moreVersions }) => [version, ...moreVersions].every((each) => each < '3.7'),
    decides: ['configuration'],
    shape: afterwards((site) =>
      site.onMembers(
        `sed -i '/^ETCD_INITIAL_CLUSTER=/d' "$config"; echo ETCD_DISCOVERY=http://127.0.0.1:9/gone >>"$config"`,
      ),
    ),
  },
  {
    name: 'frequent-snapshots',
    source: manual('op-guide/maintenance'),
    shape: settings({ 'snapshot-count': '5' }),
  },
  {
    name: 'no-strict-check',
    source: 'etcd-io/etcd, etcd.conf.yml.sample',
    shape: settings({ 'strict-reconfig-check': 'false' }),
  },
  {
    name: 'never-written',
    source: 'kelseyhightower/kubernetes-the-hard-way, docs/07-bootstrapping-etcd.md',
    decides: ['writes'],
    shape: set({ written: false }),
  },
]

const versionsAndSizes: readonly Oddity[] = [
  ...(['3.4', '3.5', '3.7'] as const).map((version) => ({
    name: `etcd-${version}`,
    source: version === '3.4' ? "Debian's etcd-server 3.4.23-4" : manual('upgrades/upgrade_3_5'),
    decides: ['version'],
    shape: set({ version }),
  })),
  {
    name: 'old-spare',
    source: manual('upgrades/upgrade_3_5'),
    decides: ['version', 'machines'],
    shape: set({ spareVersion: '3.5' }),
  },
  ...[1, 2, 4, 5].map((size) => ({
    name: `size-${size}`,
    source: manual('faq'),
    decides: ['size'],
    shape: set({ size }),
  })),
]

const logins: readonly Oddity[] = [
  {
    name: 'chatty-login',
    source: github('ansible/ansible', 2268),
    decides: ['shell'],
    shape: script(`sed -i '1i echo "Welcome to $(hostname)"; echo "No mail." >&2' /home/ops/.bashrc`),
  },
  {
    name: 'fish-login',
    source: github('ansible/ansible', 13882),
    decides: ['shell'],
    shape: script('usermod --shell /usr/bin/fish ops'),
  },
  {
    name: 'csh-login',
    source: github('ansible/ansible', 13942),
    decides: ['shell'],
    shape: script('usermod --shell /bin/csh ops'),
  },
  {
    name: 'root-login',
    source: github('ansible/ansible', 10107),
    decides: ['shell'],
    shape(setup) {
      setup.ssh.user = 'root'
      setup.scripts.push('install -D -m 600 /home/ops/.ssh/authorized_keys /root/.ssh/authorized_keys')
    },
  },
  {
    name: 'other-ssh-port',
    source: 'dev-sec/ansible-collection-hardening, roles/ssh_hardening/defaults/main.yml',
    shape(setup) {
      setup.ssh.port = 2222
      // The lab waits for port 22 when it boots a host.
      setup.scripts.push(
        `grep -qs 2222 /etc/ssh/sshd_config.d/00-odd.conf || { ${sshd('Port 22\\nPort 2222')}; }`,
      )
    },
  },
  {
    name: 'hardened-sshd',
    source: 'dev-sec/ansible-collection-hardening, roles/ssh_hardening/defaults/main.yml',
    fits: ownMachines,
    shape: script(sshd('AllowTcpForwarding no\\nMaxSessions 10\\nMaxAuthTries 2\\nMaxStartups 10:30:60')),
  },
  {
    name: 'strict-umask',
    source: github('sensu/sensu-ansible', 94),
    shape: script(`printf 'Defaults umask=0077\\nDefaults umask_override\\n' >/etc/sudoers.d/umask`),
  },
  {
    name: 'noexec-tmp',
    source: github('xcat2/confluent', 260),
    shape: script('mount -t tmpfs -o nosuid,nodev,noexec tmpfs /tmp'),
  },
]

const etcdPorts = (site: Site): number[] => site.places.flatMap((place) => [place.clientPort, place.peerPort])

const networks: readonly Oddity[] = [
  {
    name: 'firewall-drops',
    source: github('kubernetes-sigs/kubespray', 12215),
    decides: ['route'],
    shape: afterwards(async (site) => {
      for (const machine of site.machines)
        await site.lab.cutOff(machine, { from: ['worker'], ports: etcdPorts(site) })
    }),
  },
  {
    name: 'firewall-rejects',
    source: github('kubernetes-sigs/kubespray', 9383),
    decides: ['route'],
    shape: afterwards((site) => {
      const from = `${site.setup.ipv6 ? 'ip6' : 'ip'} saddr ${site.workerAddress}`
      const rule = `${from} tcp dport { ${etcdPorts(site).join(', ')} } reject with tcp reset`
      return Promise.all(site.places.map((place) => site.filter(place, 'site', { input: rule })))
    }),
  },
  {
    name: 'bastion',
    source: 'kubernetes-sigs/kubespray, roles/bastion-ssh-config/templates/ssh-bastion.conf',
    decides: ['route', 'boots'],
    shape(setup) {
      setup.ssh.bastion = true
      setup.afterwards.push(async (site) => {
        for (const machine of site.machines) await site.lab.cutOff(machine, { from: ['worker'] })
      })
    },
  },
  {
    name: 'no-ssh-between-hosts',
    source: 'dev-sec/ansible-collection-hardening, roles/ssh_hardening/defaults/main.yml',
    fits: ownMachines,
    shape: afterwards(async ({ lab, machines, setup }) => {
      for (const machine of machines)
        await lab.cutOff(machine, {
          from: machines.filter((other) => other !== machine),
          ports: [setup.ssh.port],
        })
    }),
  },
]

const slow = (slowness: Slowness) => (setup: Setup) => setup.slowness.push(slowness)

const loads: readonly Oddity[] = [
  { name: 'starved-hosts', source: manual('op-guide/hardware'), shape: slow(starveHosts) },
  { name: 'throttled-disks', source: manual('tuning'), shape: slow(throttleDisks) },
  { name: 'pausing-members', source: manual('faq'), decides: ['signals'], shape: slow(pauseMembers) },
  {
    name: 'starved-worker',
    source: 'https://docs.temporal.io/encyclopedia/detecting-activity-failures',
    shape: slow(starveWorker),
  },
]

export const oddities: readonly Oddity[] = [
  ...installers,
  ...disks,
  ...urls,
  ...security,
  ...leftOvers,
  ...versionsAndSizes,
  ...logins,
  ...networks,
  ...loads,
]
