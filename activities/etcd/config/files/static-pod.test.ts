import { expect, test } from '@jest/globals'
import { settingsIn, withSettings } from './config-file.ts'
import { judgePodData } from './pod-data.ts'
import { imageIn, withImage } from './pod-edit.ts'
import { startedWith } from './running-etcd.ts'
import { podSettings, withHostPaths } from './static-pod.ts'
import { isManifest } from '../../access/managers/is-manifest.ts'

/** The manifest that kubeadm writes, but with a different mount path for the certificates. */
const manifest = `apiVersion: v1
kind: Pod
metadata:
  name: etcd
  namespace: kube-system
spec:
  containers:
  - command:
    - etcd
    - --advertise-client-urls=https://10.0.0.1:2379
    - --cert-file=/pki/server.crt
    - --client-cert-auth=true
    - --data-dir=/var/lib/etcd
    - --name=cp1
    - --snapshot-count=10000
    env:
    - name: ETCD_QUOTA_BACKEND_BYTES
      value: "8589934592"
    image: registry.k8s.io/etcd:3.5.21-0
    name: etcd
    volumeMounts:
    - mountPath: /var/lib/etcd
      name: etcd-data
    - mountPath: /pki
      name: etcd-certs
  hostNetwork: true
  volumes:
  - hostPath:
      path: /etc/kubernetes/pki/etcd
      type: DirectoryOrCreate
    name: etcd-certs
  - hostPath:
      path: /var/lib/etcd
      type: DirectoryOrCreate
    name: etcd-data
  - emptyDir: {}
    name: other
status: {}
`

test.each(['yaml', 'environment', 'sourced', 'unit', 'script'] as const)(
  'the manifest of a static pod, given as %s, is read as what it is and never written',
  (format) => {
    expect(Object.fromEntries(settingsIn(format, manifest))).toEqual({
      'advertise-client-urls': 'https://10.0.0.1:2379',
      'cert-file': '/etc/kubernetes/pki/etcd/server.crt',
      'client-cert-auth': 'true',
      'data-dir': '/var/lib/etcd',
      name: 'cp1',
      'quota-backend-bytes': '8589934592',
      'snapshot-count': '10000',
    })
    expect(() => withSettings(format, manifest, { name: 'cp1' })).toThrow(
      /static pod manifest.*can inspect this member \(etcd-inspect\) and back it up.*cannot change or stop it/,
    )
  },
)

test('a manifest is changed in its arguments alone, and where it repeats an address', () => {
  const commented = manifest
    .replace('    - --name=cp1\n', '    - --name=cp1 # the node\n')
    .replace('metadata:\n', `metadata:\n  annotations:\n    ${annotation}: https://10.0.0.1:2379\n`)
    .replace('    image:', `${probe('10.0.0.1')}    image:`)
  const changes = {
    name: 'cp2',
    'advertise-client-urls': 'https://10.0.0.2:2379',
    'listen-metrics-urls': 'http://10.0.0.2:2381',
    'snapshot-count': null,
    'quota-backend-bytes': '4294967296',
    'cert-file': '/etc/kubernetes/pki/etcd/new.crt',
    'experimental-odd': 'a: b #c',
  }
  const before = withSettings('manifest', commented, { 'listen-metrics-urls': 'http://10.0.0.1:2381' })
  expect(withSettings('manifest', before, changes)).toBe(
    before
      .replaceAll('10.0.0.1', '10.0.0.2')
      .replace('--name=cp1', '--name=cp2')
      .replace('    - --snapshot-count=10000\n', '')
      .replace('"8589934592"', '"4294967296"')
      .replace('server.crt', 'new.crt')
      .replace('2381\n    env', '2381\n    - "--experimental-odd=a: b #c"\n    env'),
  )
})

const annotation = 'kubeadm.kubernetes.io/etcd.advertise-client-urls'
const probe = (host: string) =>
  `    livenessProbe:\n      httpGet:\n        host: ${host}\n        path: /livez\n        port: 2381\n`

test.each([
  ['a directory that the pod does not mount', manifest, { 'data-dir': '/data' }, /does not mount \/data/],
  [
    'arguments on one line',
    manifest.replace(
      / {2}- command:\n(?: {4}- .*\n)+/,
      '  - command: [etcd, --name=cp1, --data-dir=/var/lib/etcd]\n',
    ),
    { name: 'cp2' },
    /on its own line/,
  ],
])('%s is refused', (_what, text, changes, why) =>
  expect(() => withSettings('manifest', text, changes)).toThrow(why),
)

test.each([
  ['as the inventory says', manifest, 'yes'],
  ['with a slash', manifest.replace('path: /var/lib/etcd', 'path: /var/lib/etcd/'), 'yes'],
  [
    'on another hostPath',
    manifest.replace('path: /var/lib/etcd', 'path: /srv/e'),
    /in \/srv\/e, but .* \/var\/lib\/etcd/,
  ],
  [
    'below its mount',
    manifest.replace('dir=/var/lib/etcd', 'dir=/var/lib/etcd/a'),
    /in \/var\/lib\/etcd\/a, but/,
  ],
  ['in an emptyDir', manifest.replace('      name: etcd-data', '      name: other'), /does not .* hostPath/],
  ['in the default place', manifest.replace('    - --data-dir=/var/lib/etcd\n', ''), /does not .* hostPath/],
])('the data of a pod is %s', (_what, text, said) => {
  const config = { format: 'manifest', path: '/m/etcd.yaml' } as const
  const answer = judgePodData(text, 'h1', { dataDir: '/var/lib/etcd', config })
  expect(answer.is === 'no' ? answer.why : answer.is).toMatch(said)
})

test('the image is replaced in its place', () => {
  const image = 'registry.k8s.io/etcd:3.6.4-0'
  expect(imageIn(manifest)).toBe('registry.k8s.io/etcd:3.5.21-0')
  expect(withImage(manifest, image)).toBe(manifest.replace(/registry.*/, image))
})

test.each([
  ['another pod', manifest.replace('- etcd\n', '- kube-apiserver\n')],
  ['a program within a shell', manifest.replace('- etcd\n', '- sh\n    - -c\n    - exec etcd\n')],
  ['something else', 'apiVersion: v1\nkind: ConfigMap\n'],
  ['several documents', `${manifest}---\n${manifest}`],
])('%s is refused, because it has no settings of etcd', (_what, text) => {
  expect(() => settingsIn('yaml', text)).toThrow(/Kubernetes manifest has no container that runs etcd/)
})

test.each([
  ['{"kind": "Pod", "apiVersion": "v1"}', true],
  ['name: m1\ndata-dir: /d\n', false],
  ['# kind: Pod\n# apiVersion: v1\nname: m1\n', false],
  ['ETCD_NAME=m1\n', false],
  ['', false],
])('%j is a manifest: %s', (text, is) => expect(isManifest(text)).toBe(is))

test('the paths of a running pod compare with those of its manifest', () => {
  const running = (certificate: string) =>
    withHostPaths(startedWith([`--cert-file=${certificate}`, '--data-dir=/var/lib/etcd'], []), manifest)
  expect([...running('/pki/server.crt')]).toEqual([['cert-file', podSettings(manifest).get('cert-file')]])
  expect(running('/pki/old.crt').get('cert-file')?.value).toBe('/etc/kubernetes/pki/etcd/old.crt')
})
