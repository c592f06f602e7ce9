import { expect, test } from '@jest/globals'
import { parse } from 'yaml'
import { localEtcdIn } from './cluster-configuration.ts'

const configuration = (version: string, etcd: string): string =>
  `apiVersion: kubeadm.k8s.io/${version}\n# Ours.\nclusterName: "no"\netcd: ${etcd}\n`

const settings = { 'quota-backend-bytes': '8000000000', 'log-level': '', metrics: 'off' }

test.each([
  [
    'v1beta3',
    '{ log-level: warn, snapshot-count: "5" }',
    { 'snapshot-count': '5', 'quota-backend-bytes': '8000000000', metrics: 'off' },
  ],
  ['v1beta3', 'null', { 'quota-backend-bytes': '8000000000', metrics: 'off' }],
  [
    'v1beta4',
    '[{ name: metrics, value: a }, { name: x, value: b }, { name: metrics, value: c }]',
    [
      { name: 'x', value: 'b' },
      { name: 'quota-backend-bytes', value: '8000000000' },
      { name: 'metrics', value: 'off' },
    ],
  ],
])('%s with %s gets the settings as strings, and keeps the rest', (version, present, extraArgs) => {
  const text =
    localEtcdIn(configuration(version, `{ local: { extraArgs: ${present} } }`))?.textWith(settings) ?? ''
  expect(parse(text, { version: '1.1' })).toEqual({
    apiVersion: `kubeadm.k8s.io/${version}`,
    clusterName: 'no',
    etcd: { local: { extraArgs } },
  })
  expect(text).toContain('# Ours.')
  expect(localEtcdIn(text)?.textWith(settings)).toBeUndefined()
})

test("an external etcd is not kubeadm's", () => {
  expect(localEtcdIn(configuration('v1beta4', '{ external: { endpoints: [] } }'))).toBeUndefined()
})
