import { expect, test } from '@jest/globals'
import { readAlertRules, routeAlert } from './rules.ts'

function rulesOf(text: string) {
  const read = readAlertRules('alerts.yaml', text)
  if (!read.ok) throw new Error(read.problems.map(({ message }) => message).join('\n'))
  return read.value
}

const rules = rulesOf(`
selectors:
  kube: { job: kube-etcd }
  eu: { job: etcd, region: eu }
  blue: { colour: blue }
rules:
  - { match: { alertname: 'etcd*Ratio' }, unattended: [etcd-maintenance] }
  - { match: { alertname: 'Disk*', severity: critical }, runbook: move, inputs: { member: { label: m }, keep: 3 } }
  - { match: { team: '*' } }
`)

const diagnosis = (cluster: string, ...unattended: readonly string[]) => ({ target: { cluster }, unattended })
const ignored = (why: string) => ({ ignored: expect.stringContaining(why) })
const disk = { alertname: 'DiskFull', severity: 'critical', cluster: 'a' }

test.each<[Record<string, string>, object]>([
  [{ alertname: 'etcdNoLeader', cluster: 'a' }, diagnosis('a')],
  [{ alertname: 'etcdNoLeader', cluster: 'a', job: 'kube-etcd' }, diagnosis('kube')],
  [{ alertname: 'etcdNoLeader', job: 'etcd' }, ignored('no "cluster" label')],
  [{ alertname: 'etcdNoLeader', job: 'kube-etcd', colour: 'blue' }, ignored('kube and blue')],
  [{ alertname: 'etcdNoLeader', cluster: '../a' }, ignored('not a valid cluster name')],
  [{ alertname: 'etcdNoLeader', cluster: 'a'.repeat(201) }, ignored('not a valid cluster name')],
  [{ alertname: 'etcdFragmentationRatio', cluster: 'a' }, diagnosis('a', 'etcd-maintenance')],
  [{ alertname: 'Watchdog', cluster: 'a' }, ignored('no rule matches')],
  [{ alertname: 'Watchdog', cluster: 'a', team: 'db' }, diagnosis('a')],
  [{ ...disk, severity: 'warning' }, ignored('no rule matches')],
  [disk, ignored('requires the label "m"')],
  [{ ...disk, m: 'x'.repeat(201) }, ignored('at most 200')],
  [
    { ...disk, m: '${{ 1 }}' },
    { target: { cluster: 'a', runbook: 'move', inputs: { member: '${{ 1 }}', keep: '3' } }, unattended: [] },
  ],
])('%j', (labels, expected) => {
  expect(routeAlert(labels, rules)).toEqual(expected)
})

test.each([
  ['rules: [{ match: {} }]', 'at least one label'],
  ['rules: [{ match: { a: b }, inputs: { a: b } }]', 'requires "runbook"'],
  ['rules: [{ match: { a: b }, runbook: r, inputs: { cluster: { label: a } } }]', 'comes from the alert'],
  ["rules: [{ match: { a: b }, runbook: r, inputs: { '@run': { label: a } } }]", 'must be input names'],
  ['rules: [{ match: { a: b }, runbook: r, unattended: [other] }]', 'cannot list any other'],
  ['silences: { alertmanagers: [alertmanager] }', 'Expected a URL'],
  ['silences: { alertmanagers: ["http://ada:secret@am"] }', 'without credentials'],
  ['silences: { alertmanagers: [http://am], token: secret }', 'env:NAME'],
  ['silences: { alertmanagers: [http://am], user: ada }', 'Specify either'],
])('refuses %s', (text, message) => {
  expect(() => rulesOf(text)).toThrow(message)
})
