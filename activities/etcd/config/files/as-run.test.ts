import { expect, test } from '@jest/globals'
import { runDifferences, setElsewhere } from './as-run.ts'
import { type Format, settingsFound } from './config-file.ts'
import { startedWith } from './running-etcd.ts'

const file = 'ETCD_NAME=a\nETCD_QUOTA_BACKEND_BYTES=8\nETCD_CLIENT_CERT_AUTH=True\nETCD_INITIAL_CLUSTER=a=x\n'
const same = ['ETCD_NAME=a', 'ETCD_QUOTA_BACKEND_BYTES=8', 'ETCD_CLIENT_CERT_AUTH=true']

test.each<[string, Format, string, string[], string[], string[]]>([
  ['the same', 'environment', file, [], same, []],
  [
    'the same as flags',
    'environment',
    file,
    ['--name', 'a', '-quota-backend-bytes=8', '--client-cert-auth'],
    [],
    [],
  ],
  ['more from elsewhere', 'environment', file, ['--wal-dir=/w'], same, []],
  [
    'another value',
    'environment',
    file,
    [],
    ['ETCD_NAME=b', ...same.slice(1)],
    [
      'etcd on h1 is running with name b, but /etc/etcd specifies a. Restart etcd to apply the file, or fix the file.',
    ],
  ],
  [
    'a value less',
    'environment',
    file,
    [],
    same.filter((each) => !each.includes('QUOTA')),
    [
      'etcd on h1 is running without quota-backend-bytes, but /etc/etcd specifies 8. Restart etcd to apply the file, or fix the file.',
    ],
  ],
  [
    'a secret',
    'environment',
    'ETCD_DISCOVERY_PASSWORD=sesame\n',
    [],
    ['ETCD_DISCOVERY_PASSWORD=open'],
    [
      'etcd on h1 is running with discovery-password (value hidden), but /etc/etcd specifies (value hidden). Restart etcd to apply the file, or fix the file.',
    ],
  ],
  [
    'a file of its own',
    'environment',
    file,
    ['--config-file=/etc/etcd.yml', '--name=b'],
    [],
    [
      'etcd on h1 reads its entire configuration from /etc/etcd.yml and ignores /etc/etcd. Fix "config" in the inventory.',
    ],
  ],
  ['its file', 'yaml', 'name: a\n', ['--config-file', '/etc/etcd'], ['ETCD_NAME=b'], []],
  [
    'no file',
    'yaml',
    'name: a\n',
    ['--name=a'],
    [],
    [
      'etcd on h1 is running without --config-file, so it does not read /etc/etcd. Fix "config" in the inventory.',
    ],
  ],
])('the running etcd compared with its file: %s', (_what, format, text, words, variables, expected) => {
  const running = startedWith(words, variables)
  const compared = { host: 'h1', path: '/etc/etcd', format: format === 'yaml' ? 'yaml' : 'other' } as const
  expect(runDifferences({ ...compared, read: settingsFound(format, text), running })).toEqual(expected)
})

test('a setting is not written if it would conflict with another place', () => {
  const read = settingsFound('environment', file)
  const elsewhere = startedWith(['--data-dir=/d', '--wal-dir=/w', '--name=a'], ['ETCD_METRICS=basic'])
  const wanted = { 'data-dir': '/d', 'wal-dir': '/x', name: 'b', metrics: 'extensive', 'log-level': 'warn' }
  expect(setElsewhere(wanted, 'variable', read, elsewhere)).toEqual({
    same: ['data-dir'],
    other: ['wal-dir'],
  })
  expect(setElsewhere(wanted, 'flag', read, elsewhere)).toEqual({ same: [], other: ['metrics'] })
  expect(setElsewhere({ 'wal-dir': null }, 'variable', read, elsewhere)).toEqual({ same: [], other: [] })
})
