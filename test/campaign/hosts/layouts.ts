import type { HostsWorldOptions } from '../../hosts/world.ts'

/** etcd as an installer sets it up. */
interface Layout {
  readonly lab: HostsWorldOptions
  /** A script that installs etcd on a host. `$SETTINGS` holds the member's variables and is empty on a spare. */
  readonly install?: string
  /** The configuration file, with its mode and owner. */
  readonly config: readonly [path: string, rights: string]
  readonly upgrades: readonly ('3.5' | '3.6')[]
  /** The password of etcd's root user, if authentication is enabled. */
  readonly password?: string
  /** True if the spare has no binaries. */
  readonly isSpareBare?: true
}

const plain = {
  version: '3.5',
  uploads: ['3.6'],
  start: false,
  unitDirectory: '/etc/systemd/system',
} as const
const unit = (lines: string) =>
  `printf '%s\\n' '[Service]' Type=notify Restart=always ${lines} '[Install]' WantedBy=multi-user.target >/etc/systemd/system/etcd.service`
const tls = (ca: string, cert: string, key: string) =>
  ['', 'PEER_']
    .map(
      (side) =>
        `ETCD_${side}TRUSTED_CA_FILE=${ca} ETCD_${side}CERT_FILE=${cert} ETCD_${side}KEY_FILE=${key} ETCD_${side}CLIENT_CERT_AUTH=true`,
    )
    .join(' ')
const labTls = tls('/etc/etcd/pki/ca.crt', '/etc/etcd/pki/peer.crt', '/etc/etcd/pki/peer.key')
const ssl = '/etc/ssl/etcd/ssl'

/** Moves the host's certificate, which serves clients and peers, into a directory that only etcd's user can read. */
const oneCertificate = (directory: string) =>
  `mkdir -p ${directory}; mv /etc/etcd/pki/ca.crt ${directory}
  for kind in crt key; do mv /etc/etcd/pki/peer.$kind ${directory}/server.$kind; done
  rm -r /etc/etcd/pki; chown -R etcd:etcd /etc/etcd; chmod 750 /etc/etcd`

export const layouts: Readonly<Record<string, Layout>> = {
  // The paths and variables come from kubespray's roles/etcd.
  kubespray: {
    lab: plain,
    config: ['/etc/etcd.env', '640 root:root'],
    upgrades: ['3.6'],
    install: `cp /opt/etcd/current/* /usr/local/bin; mkdir -p ${ssl}; cp /etc/etcd/pki/ca.crt ${ssl}/ca.pem
      for use in member admin; do cp /etc/etcd/pki/peer.crt ${ssl}/$use-$HOST.pem; cp /etc/etcd/pki/peer.key ${ssl}/$use-$HOST-key.pem; done
      rm -r /etc/etcd/pki
      ${unit('User=root EnvironmentFile=/etc/etcd.env ExecStart=/usr/local/bin/etcd')}
      [ -z "$SETTINGS" ] || (umask 027; printf '%s\\n' ETCD_NAME=etcd\${HOST#h} ETCD_DATA_DIR=/var/lib/etcd $SETTINGS \\
        ETCD_INITIAL_CLUSTER=$(echo "$PEERS" | sed 's/\\bh\\([1-3]\\)=/etcd\\1=/g') ETCD_PROXY=off ETCD_ENABLE_V2=false \\
        ${tls(`${ssl}/ca.pem`, `${ssl}/member-$HOST.pem`, `${ssl}/member-$HOST-key.pem`)} ETCDCTL_ENDPOINTS=https://$ADDRESS:2379 \\
        ETCDCTL_CERT=${ssl}/admin-$HOST.pem ETCDCTL_KEY=${ssl}/admin-$HOST-key.pem >/etc/etcd.env)`,
  },
  "Debian's package": {
    lab: { ...plain, packages: ['etcd-server', 'etcd-client'] },
    config: ['/etc/default/etcd', '644 root:root'],
    upgrades: ['3.5', '3.6'],
    // The package enables the lab's unconfigured unit, whose failures at boot count toward systemd's start limit.
    install: `systemctl reset-failed
      rm /etc/systemd/system/etcd.service; rm -rf /var/lib/etcd/*; systemctl daemon-reload; systemctl disable etcd
      [ -z "$SETTINGS" ] || printf '%s\\n' $SETTINGS ETCD_INITIAL_CLUSTER=$PEERS ${labTls} >>/etc/default/etcd`,
  },
  'a tarball in /usr/local/bin': {
    lab: plain,
    config: ['/etc/etcd/etcd.yaml', '640 root:etcd'],
    upgrades: ['3.6'],
    install: `cp /opt/etcd/current/* /usr/local/bin
      ${unit("User=etcd 'ExecStart=/usr/local/bin/etcd --config-file /etc/etcd/etcd.yaml'")}
      [ -n "$SETTINGS" ] || exit 0
      printf '%s\\n' ETCD_NAME=m\${HOST#h} ETCD_DATA_DIR=/var/lib/etcd $SETTINGS ETCD_INITIAL_CLUSTER=$(echo "$PEERS" | sed 's/\\bh\\([1-3]\\)=/m\\1=/g') |
        sed 's/^ETCD_\\([^=]*\\)=/\\L\\1: /; s/_/-/g' >/etc/etcd/etcd.yaml
      for side in client peer; do
        echo "$side-transport-security: { client-cert-auth: true, trusted-ca-file: /etc/etcd/pki/ca.crt, cert-file: /etc/etcd/pki/peer.crt, key-file: /etc/etcd/pki/peer.key }"
      done >>/etc/etcd/etcd.yaml
      chgrp etcd /etc/etcd/etcd.yaml; chmod 640 /etc/etcd/etcd.yaml`,
  },
  // The paths and settings are those of roles/etcd in pgsty/pigsty (c73d321d). Debian's package stands in for Pigsty's.
  Pigsty: {
    lab: { ...plain, packages: ['etcd-server', 'etcd-client', 'dpkg-repack'] },
    config: ['/etc/etcd/etcd.conf', '644 etcd:etcd'],
    upgrades: ['3.5', '3.6'],
    password: 'canary-of-pigsty',
    isSpareBare: true,
    install: `systemctl reset-failed; systemctl disable etcd; mkdir -m 755 /data
      [ -n "$SETTINGS" ] || (cd /root; DPKG_DEB_COMPRESSOR_TYPE=none dpkg-repack etcd-server etcd-client; dpkg --remove etcd-server etcd-client)
      ${oneCertificate('/etc/etcd')}
      ${unit("User=etcd WorkingDirectory=/data/etcd Restart=on-failure RestartSec=5 'ExecStart=/usr/bin/etcd --config-file /etc/etcd/etcd.conf'")}
      [ -n "$SETTINGS" ] || exit 0
      install -d -o etcd -g etcd -m 700 /data/etcd; install -o etcd -g etcd -m 644 /dev/null /etc/etcd/etcd.conf
      exec >/etc/etcd/etcd.conf
      printf '%s\\n' ETCD_NAME=etcd-\${HOST#h} ETCD_DATA_DIR=/data/etcd $SETTINGS ETCD_INITIAL_CLUSTER_TOKEN=etcd \\
        ETCD_INITIAL_CLUSTER=$(echo "$PEERS" | sed 's/\\bh\\([1-3]\\)=/etcd-\\1=/g') ETCD_INITIAL_CLUSTER_STATE=new \\
        ETCD_AUTO_COMPACTION_MODE=periodic ETCD_AUTO_COMPACTION_RETENTION=24h |
        sed 's/^ETCD_\\([^=]*\\)=\\(.*\\)/\\L\\1: "\\2"/; s/_/-/g'
      echo 'quota-backend-bytes: ${8 * 2 ** 30}'
      for side in client peer; do
        echo "$side-transport-security: # without client-cert-auth"
        printf '  %s-file: "/etc/etcd/%s"\\n' trusted-ca ca.crt cert server.crt key server.key
      done`,
  },
  // The paths and settings are those of automation/roles/etcd in vitabaks/autobase (d10e6755), which installs no etcdutl.
  Autobase: {
    lab: plain,
    config: ['/etc/etcd/etcd.conf', '644 root:root'],
    upgrades: ['3.6'],
    password: 'canary-of-autobase',
    isSpareBare: true,
    install: `${oneCertificate('/etc/etcd/tls')}
      ${unit(`User=etcd WorkingDirectory=/var/lib/etcd Restart=on-failure RestartSec=10 EnvironmentFile=-/etc/etcd/etcd.conf 'ExecStart=/bin/bash -c "GOMAXPROCS=$(nproc) /usr/local/bin/etcd"'`)}
      [ -n "$SETTINGS" ] || exit 0
      cp /opt/etcd/current/etcd /opt/etcd/current/etcdctl /usr/local/bin; install -d -o etcd -m 700 /var/lib/etcd
      printf '%s\\n' ETCD_NAME=$HOST ETCD_DATA_DIR=/var/lib/etcd $SETTINGS ETCD_INITIAL_CLUSTER=$PEERS ETCD_INITIAL_CLUSTER_STATE=new \\
        ETCD_INITIAL_CLUSTER_TOKEN=etcd-postgres ETCD_HEARTBEAT_INTERVAL=1000 ETCD_ELECTION_TIMEOUT=5000 \\
        ETCD_INITIAL_ELECTION_TICK_ADVANCE=false ETCD_AUTO_COMPACTION_RETENTION=1 ETCD_TLS_MIN_VERSION=TLS1.2 \\
        ${tls('/etc/etcd/tls/ca.crt', '/etc/etcd/tls/server.crt', '/etc/etcd/tls/server.key')} |
        sed '/PEER_CLIENT_CERT_AUTH/s/true/false/; s/=\\(.*\\)/="\\1"/' >/etc/etcd/etcd.conf`,
  },
  kubeadm: {
    lab: { kubeadm: true },
    config: ['/etc/kubernetes/manifests/etcd.yaml', '600 root:root'],
    upgrades: ['3.6'],
  },
}
