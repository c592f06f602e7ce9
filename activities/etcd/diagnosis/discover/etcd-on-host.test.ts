import { expect, test } from '@jest/globals'
import { type EtcdOnHost, etcdsOn } from './etcd-on-host.ts'
import { parseHostScan, type OutputPart } from './host-look.ts'
import { rancherEtcds } from './rancher.ts'

const url = 'https://10.0.0.1:2379'
const peer = 'https://10.0.0.1:2380'

interface Runs {
  readonly pid?: string
  readonly name?: string
  readonly words: readonly string[]
  readonly variables?: readonly string[]
  /** Additional facts, such as `container=yes` or `supervised=/etc/service/etcd`. */
  readonly facts?: string
  readonly group?: string
}

function process({
  pid = '7',
  name = 'etcd',
  words,
  variables = [],
  facts = '',
  group = '',
}: Runs): OutputPart[] {
  return [
    ['process', `${pid} ${name}`, `directory=/srv\n${facts}\ngroup=0::${group}\n`],
    ['words', pid, `${words.join('\n')}\n`],
    ['variables', pid, `${variables.join('\n')}\n`],
  ]
}

function unit(name: string, text: string, { environment = '', dropIn = '' } = {}): OutputPart[] {
  const path = `/usr/lib/systemd/system/${name}`
  const more = `/etc/systemd/system/${name}.d/ours.conf`
  const shown = [
    `FragmentPath=${path}`,
    ...(dropIn === '' ? [] : [`DropInPaths=${more}`]),
    ...(environment === '' ? [] : [`EnvironmentFiles=${environment} (ignore_errors=yes)`]),
    'ActiveState=active',
  ]
  return [
    ['unit', name, shown.join('\n')],
    ['file', path, text],
    ...(dropIn === '' ? [] : [part('file', more, dropIn)]),
  ]
}

const part = (kind: string, subject: string, text = ''): OutputPart => [kind, subject, text]
const group = '/system.slice/etcd.service'
const service = (start: string) => `[Service]\nType=notify\n${start}\n`
const member = [`--name=m1`, `--advertise-client-urls=${url}`, `--initial-advertise-peer-urls=${peer}`]
const variables = [
  'ETCD_NAME=m1',
  `ETCD_ADVERTISE_CLIENT_URLS=${url}`,
  `ETCD_INITIAL_ADVERTISE_PEER_URLS=${peer}`,
]
const variableFile = `${variables.join('\n')}\nETCD_DATA_DIR=/var/lib/etcd\n`

const pod = (command: readonly string[], directory = '/var/lib/etcd') => `apiVersion: v1
kind: Pod
spec:
  containers:
    - command: ${JSON.stringify(['etcd', ...command])}
      volumeMounts: [{ name: data, mountPath: /var/lib/etcd }]
  volumes: [{ name: data, hostPath: { path: ${directory} } }]
`

const systemd = { manager: 'systemd', unit: 'etcd.service' }

interface Form {
  readonly parts: readonly OutputPart[]
  readonly layout: object
  /** One pattern for each expected remark. */
  readonly remarks?: readonly RegExp[]
  readonly runs?: boolean
}

const forms: Readonly<Record<string, Form>> = {
  'a unit with a file of variables, as kubespray writes it': {
    parts: [
      ...process({
        words: ['/usr/local/bin/etcd'],
        variables: [...variables, 'ETCD_DATA_DIR=/var/lib/etcd'],
        group,
      }),
      ...unit('etcd.service', service('EnvironmentFile=/etc/etcd.env\nExecStart=/usr/local/bin/etcd'), {
        environment: '/etc/etcd.env',
      }),
      part('file', '/etc/etcd.env', variableFile),
    ],
    layout: {
      service: systemd,
      config: { format: 'environment', path: '/etc/etcd.env' },
      dataDir: '/var/lib/etcd',
      binDir: '/usr/local/bin',
    },
  },
  'a unit of a Debian package, with its name and data directory as variables of the unit': {
    parts: [
      ...process({
        words: ['/usr/bin/etcd'],
        variables: [...variables, 'ETCD_DATA_DIR=/var/lib/etcd/default'],
        group,
      }),
      ...unit(
        'etcd.service',
        service(
          'Environment=ETCD_NAME=%H\nEnvironment=ETCD_DATA_DIR=/var/lib/etcd/default\nExecStart=/usr/bin/etcd $DAEMON_ARGS',
        ),
        { environment: '/etc/default/etcd' },
      ),
      part('file', '/etc/default/etcd', variables.slice(1).join('\n')),
    ],
    layout: {
      service: systemd,
      config: { format: 'environment', path: '/etc/default/etcd' },
      dataDir: '/var/lib/etcd/default',
      binDir: '/usr/bin',
    },
  },
  'a unit of a Red Hat package, which starts etcd through a shell': {
    parts: [
      ...process({
        words: ['/usr/bin/etcd', '--name=m1', '--data-dir=/var/lib/etcd/m1.etcd'],
        variables,
        group,
      }),
      ...unit(
        'etcd.service',
        service(
          String.raw`ExecStart=/bin/bash -c "/usr/bin/etcd --name=\"${'$'}{ETCD_NAME}\" --data-dir=\"${'$'}{ETCD_DATA_DIR}\""`,
        ),
        { environment: '/etc/etcd/etcd.conf' },
      ),
      part('file', '/etc/etcd/etcd.conf', variableFile.replace('/etcd\n', '/etcd/m1.etcd\n')),
    ],
    layout: {
      service: systemd,
      config: { format: 'environment', path: '/etc/etcd/etcd.conf' },
      dataDir: '/var/lib/etcd/m1.etcd',
      binDir: '/usr/bin',
    },
  },
  'a unit with flags, and a link to the programs of one version': {
    parts: [
      ...process({ words: ['/opt/etcd/now/etcd', ...member, '--data-dir', '/data'], group }),
      ...unit(
        'etcd.service',
        service(`ExecStart=/opt/etcd/now/etcd \\\n  ${member.join(' \\\n  ')} --data-dir /data`),
      ),
      part('real', '/opt/etcd/now', '/opt/etcd/v3.6.1\n'),
    ],
    layout: {
      service: systemd,
      config: { format: 'unit', path: '/usr/lib/systemd/system/etcd.service' },
      dataDir: '/data',
      binDir: '/opt/etcd/now',
      versionsDir: '/opt/etcd',
    },
  },
  'a drop-in with another ExecStart, and a log of its own': {
    parts: [
      ...process({ words: ['/usr/bin/etcd', ...member, '--data-dir=/data', '--wal-dir=/fast/wal'], group }),
      ...unit('etcd.service', service('ExecStart=/usr/bin/etcd'), {
        dropIn: `[Service]\nExecStart=\nExecStart=/usr/bin/etcd ${member.join(' ')} --data-dir=/data --wal-dir=/fast/wal\n`,
      }),
    ],
    layout: {
      service: systemd,
      config: { format: 'unit', path: '/etc/systemd/system/etcd.service.d/ours.conf' },
      dataDir: '/data',
      walDir: '/fast/wal',
      binDir: '/usr/bin',
    },
  },
  "etcd's own configuration file": {
    parts: [
      ...process({ words: ['/usr/bin/etcd', '--config-file', '/etc/etcd/etcd.conf'], group }),
      ...unit('etcd.service', service('ExecStart=/usr/bin/etcd --config-file /etc/etcd/etcd.conf')),
      part('file', '/etc/etcd/etcd.conf', `name: m1\ndata-dir: /data/etcd\nadvertise-client-urls: ${url}\n`),
    ],
    layout: {
      service: systemd,
      config: { format: 'yaml', path: '/etc/etcd/etcd.conf' },
      dataDir: '/data/etcd',
      binDir: '/usr/bin',
    },
  },
  'a unit that is stopped': {
    parts: [
      ...unit('etcd.service', service(`ExecStart=/opt/bin/etcd ${member.join(' ')} --data-dir=/data`)),
      part('programs', '', '/usr/local/bin\n'),
    ],
    layout: {
      service: systemd,
      config: { format: 'unit', path: '/usr/lib/systemd/system/etcd.service' },
      dataDir: '/data',
      binDir: '/opt/bin',
    },
    runs: false,
  },
  'no data directory: etcd makes one in its working directory': {
    parts: [
      ...process({ words: ['etcd', '--name', 'm1'], group }),
      ...unit('etcd.service', service('ExecStart=etcd --name m1')),
      part('programs', '', '/usr/local/bin\n'),
    ],
    layout: {
      service: systemd,
      config: { format: 'unit', path: '/usr/lib/systemd/system/etcd.service' },
      dataDir: '/srv/m1.etcd',
      binDir: '/usr/local/bin',
    },
  },
  'a static pod, as kubeadm writes it': {
    parts: [
      ...process({
        words: ['etcd', ...member, '--data-dir=/var/lib/etcd'],
        facts: 'container=yes',
        group: '/kubepods/x',
      }),
      part('manifest', '/etc/kubernetes/manifests/etcd.yaml', pod([...member, '--data-dir=/var/lib/etcd'])),
      part(
        'manifest',
        '/etc/kubernetes/manifests/kube-apiserver.yaml',
        pod([]).replace('"etcd"', '"kube-apiserver"'),
      ),
    ],
    layout: { service: { manager: 'static-pod' }, dataDir: '/var/lib/etcd' },
  },
  'a static pod in another folder, with its data elsewhere on the host': {
    parts: [
      ...process({ words: ['etcd', ...member, '--data-dir=/var/lib/etcd'], facts: 'container=yes' }),
      part('manifest', '/srv/pods/etcd.yaml', pod([...member, '--data-dir=/var/lib/etcd'], '/mnt/etcd')),
    ],
    layout: { service: { manager: 'static-pod', manifest: '/srv/pods/etcd.yaml' }, dataDir: '/mnt/etcd' },
  },
  'a container with a configuration file': {
    parts: [
      ...process({
        words: ['/usr/local/bin/etcd', '--config-file=/config/etcd.yaml'],
        facts: 'container=yes',
        group: '/docker/4f5e',
      }),
      part(
        'container',
        '/etcd',
        'id=4f5e\npath=/usr/local/bin/etcd\nstate=running\nword=--config-file=/config/etcd.yaml\nmount=/etc/etcd\t/config\nmount=/srv/etcd\t/data\n',
      ),
      part('file', '/etc/etcd/etcd.yaml', `name: m1\ndata-dir: /data\n`),
      part('programs', '', '/usr/local/bin\n'),
    ],
    layout: {
      service: { manager: 'docker', container: 'etcd' },
      config: { format: 'yaml', path: '/etc/etcd/etcd.yaml' },
      dataDir: '/srv/etcd',
      binDir: '/usr/local/bin',
    },
  },
  'a container of docker compose with flags': {
    parts: [
      ...process({
        words: ['etcd', ...member, '--data-dir=/data'],
        facts: 'container=yes',
        group: '/docker/4f5e',
      }),
      part(
        'container',
        '/db_etcd_1',
        'id=4f5e\npath=etcd\nstate=running\nword=--data-dir=/data\nmount=/srv/etcd\t/data\ncompose=/srv/compose.yaml\n',
      ),
    ],
    layout: { service: { manager: 'docker', container: 'db_etcd_1' }, dataDir: '/srv/etcd' },
    remarks: [/is configured with arguments/, /etcdctl was not found/],
  },
  'a unit that creates a container at each start': {
    parts: [
      ...process({
        words: ['/usr/local/bin/etcd'],
        variables,
        facts: 'container=yes',
        group: '/docker/4f5e',
      }),
      part(
        'container',
        '/etcd1',
        'id=4f5e\npath=/usr/local/bin/etcd\nstate=running\nmount=/var/lib/etcd\t/var/lib/etcd\n',
      ),
      ...unit(
        'etcd.service',
        service('ExecStart=/usr/bin/docker run --name=etcd1 etcd:3 /usr/local/bin/etcd'),
        {
          environment: '/etc/etcd.env',
        },
      ),
      part('file', '/etc/etcd.env', variableFile),
      part('programs', '', '/usr/local/bin\n'),
    ],
    layout: {
      service: systemd,
      config: { format: 'environment', path: '/etc/etcd.env' },
      dataDir: '/var/lib/etcd',
      binDir: '/usr/local/bin',
    },
  },
  'a service directory of daemontools': {
    parts: [
      ...process({
        words: ['/opt/etcd/etcd', ...member, '--data-dir=/data'],
        facts: 'supervised=/etc/service/etcd',
      }),
      part(
        'run',
        '/etc/service/etcd/run',
        `#!/bin/sh\nexec setuidgid etcd /opt/etcd/etcd ${member.join(' ')} --data-dir=/data\n`,
      ),
    ],
    layout: {
      service: { manager: 'supervise', directory: '/etc/service/etcd' },
      config: { format: 'script', path: '/etc/service/etcd/run' },
      dataDir: '/data',
      binDir: '/opt/etcd',
    },
  },
  'a process that somebody started by hand': {
    parts: process({
      words: ['/opt/etcd/etcd', ...member, '--data-dir=/data'],
      group: '/user.slice/session-3.scope',
    }),
    layout: { dataDir: '/data', binDir: '/opt/etcd' },
    remarks: [/process 7 but was not started by a supported service manager/],
  },
  'an etcd at which this user may not look': {
    parts: [
      part('process', '7 etcd', 'directory=\ngroup=0::/system.slice/etcd.service\n'),
      part('words', '7', '/usr/bin/etcd\n'),
    ],
    layout: { binDir: '/usr/bin' },
    remarks: [/not allowed to inspect etcd/],
  },
  k3s: {
    parts: [
      ...process({ name: 'k3s-server', words: ['/usr/local/bin/k3s server'] }),
      part(
        'rancher',
        '/var/lib/rancher/k3s/server/db/etcd/config',
        'name: node-1\ndata-dir: /var/lib/rancher/k3s/server/db/etcd\n',
      ),
    ],
    layout: {
      dataDir: '/var/lib/rancher/k3s/server/db/etcd',
    },
    remarks: [/run and managed by k3s/],
  },
  'k3s with another data-dir': {
    parts: [
      ...process({ name: 'k3s-server', words: ['/usr/local/bin/k3s server'] }),
      part('rancher', '/data/server/db/etcd/config', 'data-dir: /data/server/db/etcd\n'),
    ],
    layout: { dataDir: '/data/server/db/etcd' },
    remarks: [/run and managed by k3s/],
  },
  'RKE2 with another data-dir': {
    parts: [
      ...process({ words: ['etcd', '--config-file=/k3s/server/db/etcd/config'], facts: 'container=yes' }),
      part('rancher', '/k3s/server/db/etcd/config', 'data-dir: /k3s/server/db/etcd\n'),
    ],
    layout: { dataDir: '/k3s/server/db/etcd' },
    remarks: [/run and managed by RKE2/],
  },
  'RKE2, whose static pod belongs to it': {
    parts: [
      ...process({
        words: ['etcd', '--config-file=/var/lib/rancher/rke2/server/db/etcd/config'],
        facts: 'container=yes',
      }),
      part('manifest', '/var/lib/rancher/rke2/agent/pod-manifests/etcd.yaml', pod(['--config-file=/x'])),
      part(
        'rancher',
        '/var/lib/rancher/rke2/server/db/etcd/config',
        'name: node-1\ndata-dir: /var/lib/rancher/rke2/server/db/etcd\n',
      ),
      part('programs', '', '/usr/local/bin\n'),
    ],
    layout: {
      dataDir: '/var/lib/rancher/rke2/server/db/etcd',
    },
    remarks: [/run and managed by RKE2/],
  },
}

const layoutOf = ({ layout }: EtcdOnHost) => Object.fromEntries(layout.map(({ key, value }) => [key, value]))

test.each(Object.entries(forms))('%s', (_what, { parts, layout, remarks = [], runs = true }) => {
  const look = parseHostScan(parts)
  const found = [...etcdsOn(look), ...rancherEtcds(look)]
  expect(found.map(layoutOf)).toEqual([layout])
  const [only] = found
  expect(only?.process !== undefined).toBe(runs)
  expect(only?.remarks.map(({ seen }) => seen)).toEqual(
    remarks.map((remark) => expect.stringMatching(remark)),
  )
})

test.each<[string, readonly OutputPart[]]>([
  ['a proxy', process({ words: ['/usr/bin/etcd', 'gateway', 'start'] })],
  [
    'a unit that makes backups',
    unit('etcd-backup.service', service('ExecStart=/usr/bin/etcdctl snapshot save /srv/etcd')),
  ],
  ['a host without etcd', []],
])('%s is no member', (_what, parts) => expect(etcdsOn(parseHostScan(parts))).toEqual([]))
