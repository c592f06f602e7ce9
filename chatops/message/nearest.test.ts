import { beforeAll, expect, test } from '@jest/globals'
import { catalogue } from '../../activities/catalogue.ts'
import type { Program } from '../../dsl/program/program.ts'
import { findRunbooks, ownRunbooks } from '../../worker/runbooks/runbooks.ts'
import { nearestCommand } from './nearest.ts'

const clusters = {
  demo: { members: { 'etcd-1': 'h1', 'etcd-2': 'h2' }, spares: ['h4'] },
  prod: { members: { a: 'p1' }, spares: [] },
}
let programs: readonly Program[]
beforeAll(async () => {
  const found = await findRunbooks([ownRunbooks()], catalogue)
  programs = found.flatMap(({ compiled }) => (compiled.ok ? compiled.value : []))
})

test.each([
  ['move etcd-1 to h4', 'run etcd-migrate-node on demo member=etcd-1 to=h4'],
  ['move etcd-2 from h2 to h4.', 'run etcd-migrate-node on demo member=etcd-2 to=h4'],
  ['please replace etcd-2', 'run etcd-replace-member on demo member=etcd-2 to=…'],
  ['upgrade prod to 3.6.16', 'run etcd-rolling-upgrade on prod version=3.6.16'],
  ['back up demo', 'run etcd-backup on demo'],
  ['we lost quorum on prod', 'run etcd-recover on prod'],
  ['restart everything', 'run etcd-rolling-restart on …'],
  ['defrag demo', 'run etcd-maintenance on demo'],
  ['good morning, constructor', undefined],
])('%s', (said, command) => {
  expect(nearestCommand(said, programs, clusters)?.command).toBe(command)
})
