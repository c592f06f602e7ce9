import { expect, test } from '@jest/globals'
import { parse } from 'yaml'
import { withSettings } from './config-file.ts'

/** Builds a kubeadm manifest. With `named`, the probes use a named port, as in kubeadm 1.34 and later. */
const manifestOf = (metrics: string, host: string, named: boolean) => `apiVersion: v1
kind: Pod
spec:
  containers:
  - command:
    - etcd
    - --advertise-client-urls=https://10.0.0.1:2379
    - --client-cert-auth=true
    - --listen-client-urls=https://127.0.0.1:2379,https://10.0.0.1:2379
    - --listen-metrics-urls=${metrics}
${['livenessProbe', 'readinessProbe', 'startupProbe']
  .map(
    (probe) => `    ${probe}:
      httpGet:
        ${host === '' ? '# the node' : `host: ${host}`}
        path: /livez
        port: ${named ? 'probe-port' : 2381}
        scheme: HTTP`,
  )
  .join('\n')}
${named ? '    ports:\n    - containerPort: 2381\n      hostPort: 2381\n      name: probe-port\n' : ''}`

/** Returns the endpoints that the kubelet probes. */
function asked(manifest: string): readonly string[] {
  const { livenessProbe, readinessProbe, startupProbe, ports = [] } = parse(manifest).spec.containers[0]
  const [named] = ports
  expect(named?.hostPort).toBe(named?.containerPort)
  return [livenessProbe, readinessProbe, startupProbe].map(
    ({ httpGet: { scheme, host = 'node', port } }) =>
      `${scheme} ${host} ${JSON.stringify(port === 'probe-port' ? named.containerPort : port)}`,
  )
}

const metrics = (urls: string | null) => ({ 'listen-metrics-urls': urls })
const moved = { 'advertise-client-urls': 'https://10.0.0.2:2379' }
const loopback = 'http://127.0.0.1:2381'

type Row = [what: string, listens: string, host: string, changes: Record<string, string | null>, then: string]
const bothForms = <Rest extends unknown[]>(rows: readonly Rest[]) =>
  rows.flatMap((row) => [false, true].map((named): [boolean, ...Rest] => [named, ...row]))

test.each(
  bothForms<Row>([
    [
      'a move',
      'http://10.0.0.1:2381',
      '10.0.0.1',
      { ...moved, ...metrics('http://10.0.0.2:2381') },
      'HTTP 10.0.0.2 2381',
    ],
    ['a move with loopback', loopback, '127.0.0.1', moved, 'HTTP 127.0.0.1 2381'],
    ['a move with every address', 'http://0.0.0.0:2381', '10.0.0.1', moved, 'HTTP 10.0.0.2 2381'],
    ['another port', loopback, '127.0.0.1', metrics('http://127.0.0.1:9379'), 'HTTP 127.0.0.1 9379'],
    ['every address', loopback, '127.0.0.1', metrics('http://0.0.0.0:2381'), 'HTTP 127.0.0.1 2381'],
    ['every address, another port', loopback, '127.0.0.1', metrics('http://0.0.0.0:9'), 'HTTP 127.0.0.1 9'],
    ['back to loopback', 'http://0.0.0.0:2381', '0.0.0.0', metrics(loopback), 'HTTP 127.0.0.1 2381'],
    ['one more URL', loopback, '127.0.0.1', metrics(`http://10.0.0.1:9,${loopback}`), 'HTTP 127.0.0.1 2381'],
    ['IPv6', loopback, '127.0.0.1', metrics('http://[::1]:2381'), 'HTTP ::1 2381'],
    [
      'TLS beside plain',
      loopback,
      'localhost',
      metrics('https://127.0.0.1:2381,http://127.0.0.1:9'),
      'HTTP localhost 9',
    ],
    [
      'no certificates',
      loopback,
      '127.0.0.1',
      { ...metrics(null), 'client-cert-auth': null },
      'HTTPS 127.0.0.1 2379',
    ],
    ['the address of the node', 'http://10.0.0.1:2381', '', metrics('http://10.0.0.1:9'), 'HTTP node 9'],
    ['a probe of something else', 'http://127.0.0.1:9', '127.0.0.1', metrics(null), 'HTTP 127.0.0.1 2381'],
  ]),
)('with a named port: %s, probes follow %s', (named, _what, listens, host, changes, then) => {
  expect(asked(withSettings('manifest', manifestOf(listens, host, named), changes))).toEqual([
    then,
    then,
    then,
  ])
})

test.each(
  bothForms<Row>([
    ['no listener', loopback, '127.0.0.1', metrics(null), 'keep killing etcd'],
    ['a client certificate', loopback, '127.0.0.1', metrics('https://127.0.0.1:2381'), 'keep killing etcd'],
    ['a host that cannot be written', 'http://10.0.0.1:2381', '', metrics(loopback), 'has no host'],
  ]),
)('with a named port: %s, %s is refused', (named, _what, listens, host, changes, why) => {
  expect(() => withSettings('manifest', manifestOf(listens, host, named), changes)).toThrow(why)
})
