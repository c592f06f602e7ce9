import { expect, test } from '@jest/globals'
import { settingsFound, settingsIn, withSettings } from '../files/config-file.ts'

const unit = (lines: string, end = '\n') =>
  `[Unit]\nDescription=etcd\n[Service]\n${lines}\n`.replaceAll('\n', end)

test.each<[string, string, Record<string, string>]>([
  [
    'a variable of flags',
    'Environment="ETCD_ARGS=--name a --data-dir /d"\nExecStart=/bin/etcd $ETCD_ARGS',
    { name: 'a', 'data-dir': '/d' },
  ],
  [
    'a variable of flags, some in quotes',
    String.raw`Environment="DAEMON_ARGS=--name=\"a b\" --pre-vote"` + '\nExecStart=/bin/etcd $DAEMON_ARGS',
    { name: 'a b', 'pre-vote': 'true' },
  ],
  [
    'a variable in a flag',
    'Environment=NODE=a\nExecStart=/bin/etcd --name=${NODE} --data-dir /d/${NODE}',
    { name: 'a', 'data-dir': '/d/a' },
  ],
  [
    'a shell that starts it',
    String.raw`ExecStart=/bin/bash -c "GOMAXPROCS=$(nproc) /usr/bin/etcd --name=\"a b\" --data-dir=/d"`,
    { name: 'a b', 'data-dir': '/d' },
  ],
  [
    'a shell that is given variables',
    'Environment=ETCD_OPTS=--name=a\nExecStart=/bin/sh -c "exec /usr/bin/etcd $ETCD_OPTS --data-dir=/d"',
    { name: 'a', 'data-dir': '/d' },
  ],
  [
    'settings that are taken back',
    'Environment=ETCD_NAME=x\nEnvironment=\nExecStart=/bin/etcd --data-dir /x\nExecStart=\nExecStart=/bin/etcd --data-dir /d',
    { 'data-dir': '/d' },
  ],
  ['a dollar sign', 'ExecStart=/bin/etcd --name=a$$b --data-dir=$d', { name: 'a$b', 'data-dir': '$d' }],
])('a unit with %s', (_what, lines, expected) => {
  for (const end of ['\n', '\r\n'])
    expect(Object.fromEntries(settingsIn('unit', unit(lines, end)))).toEqual(expected)
})

test.each<[string, string, string]>([
  [
    'continued lines',
    'ExecStart=/bin/etcd \\\n  --name a \\\n  --data-dir /d',
    'ExecStart=/bin/etcd \\\n  --name b \\\n  --data-dir /d \\\n  --wal-dir=/w',
  ],
  [
    'a variable of flags',
    'Environment="ETCD_ARGS=--name a --data-dir /d"\nExecStart=/bin/etcd $ETCD_ARGS',
    'Environment="ETCD_ARGS=--name b --data-dir /d --wal-dir=/w"\nExecStart=/bin/etcd $ETCD_ARGS',
  ],
  [
    'a shell that starts it',
    String.raw`ExecStart=/bin/bash -c "exec /usr/bin/etcd --name=\"a a\" --data-dir=/d"`,
    'ExecStart=/bin/bash -c "exec /usr/bin/etcd --name=b --data-dir=/d --wal-dir=/w"',
  ],
  ['a name of the host', 'ExecStart=/bin/etcd --name=%H', 'ExecStart=/bin/etcd --name=b --wal-dir=/w'],
])('a unit with %s is written back whole', (_what, before, after) => {
  for (const end of ['\n', '\r\n'])
    expect(withSettings('unit', unit(before, end), { name: 'b', 'wal-dir': '/w' })).toBe(unit(after, end))
})

test('a specifier is marked as open, and expanded if its value is given', () => {
  const text = unit('Environment=ETCD_NAME=%H ETCD_WAL_DIR=/%%H\nExecStart=/bin/etcd --data-dir=${D} $MORE')
  const open = [...settingsFound('unit', text)].filter(([, each]) => each.open).map(([flag]) => flag)
  expect(open).toEqual(['name', 'data-dir'])
  const told = settingsFound('unit', text, new Map([['H', 'host-1']]))
  expect(told.get('name')).toMatchObject({ value: 'host-1', open: false })
  expect(told.get('wal-dir')?.value).toBe('/%H')
})

test.each<[string, string, Record<string, string>]>([
  ['a variable of flags', 'OPTS="--name a --data-dir /d"\nexec etcd $OPTS', { name: 'a', 'data-dir': '/d' }],
  [
    'variables in flags',
    'N=a\nD=/d\nexec etcd --name "$N" --data-dir=${D}/x',
    { name: 'a', 'data-dir': '/d/x' },
  ],
  [
    'another shell',
    `su etcd -c 'etcd --name a' -s /bin/sh\nsh -c 'exec etcd --name b --pre-vote'`,
    { name: 'b', 'pre-vote': 'true' },
  ],
])('a script with %s', (_what, text, expected) => {
  expect(Object.fromEntries(settingsIn('script', text))).toEqual(expected)
  const edited = withSettings('script', text, { name: 'c' })
  expect(settingsIn('script', edited).get('name')).toBe('c')
})

test('flags in a variable of a script are changed in the assignment', () => {
  const text = 'OPTS="--name a --data-dir /d" # ours\nexec etcd $OPTS\n'
  expect(withSettings('script', text, { name: 'b', 'data-dir': null })).toBe(
    'OPTS="--name b" # ours\nexec etcd $OPTS\n',
  )
  expect(() => withSettings('script', text, { name: 'b c' })).toThrow(/cannot be edited in its current form/)
})
