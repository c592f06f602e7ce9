import { expect, test } from '@jest/globals'
import { settingsFound } from '../../config/files/config-file.ts'
import { startedWith } from '../../config/files/running-etcd.ts'
import { pinnedDirectories, renamedInList } from './rename.ts'

const unit = (flags: string) => settingsFound('unit', `[Service]\nExecStart=/usr/bin/etcd ${flags}\n`)

test.each([
  [
    'a=http://a:1,a=http://a:2,aa=http://b:1',
    { 'initial-cluster': 'z=http://a:1,z=http://a:2,aa=http://b:1' },
  ],
  ['b=http://a:1', {}],
  ['${MEMBERS}', {}],
])('the initial cluster %s after a rename', (list, changes) => {
  expect(renamedInList(unit(`--initial-cluster=${list}`), 'a', 'z')).toEqual(changes)
})

test.each([
  ['--data-dir=/data', ['--data-dir=/data'], {}],
  ['--name=a', ['--data-dir=/data'], {}],
  ['--name=a', [], { 'data-dir': '/srv/a.etcd' }],
  ['--data-dir=/data/${NAME}', ['--data-dir=/data/a'], { 'data-dir': '/data/a' }],
])('a member with %s, running with %j, keeps its data directory', (flags, running, changes) => {
  expect(pinnedDirectories(unit(flags), startedWith(running, []), '/srv/a.etcd')).toEqual(changes)
})
