import { expect, test } from '@jest/globals'
import { catalogue } from '../activities/catalogue.ts'
import { compileRunbook } from '../dsl/compile/compile.ts'
import { libraryOf, ownRunbooks, readRunbooks } from '../worker/runbooks/runbooks.ts'
import { checkTests } from './check-tests.ts'
import { currentName } from './former-steps.ts'
import { readTests } from './read-tests.ts'
import { runTest } from './run-tests.ts'

const ownLibrary = readRunbooks([ownRunbooks()]).then(libraryOf)

async function calling(runbook: string) {
  const library = await ownLibrary
  const text = `runbook: 1
name: mine
title: Mine
quorum: lost
cluster: demo
steps:
  - { id: own, steps: [{ id: group, steps: [{ id: pause, wait: 1s }] }] }
  - { id: theirs, call: ${runbook} }
`
  const compiled = compileRunbook({ file: 'mine.yaml', text, catalogue, library })
  if (!compiled.ok) throw new Error(JSON.stringify(compiled.problems))
  return compiled.value
}

test.each([
  ['etcd-recover', 'fromSnapshot/call-1/consent/approve-1', 'consent'],
  [
    'etcd-recover',
    'theirs/steps-8/fromSurvivor/call-1/tried',
    'theirs/steps-7/restore/prepared/steps-3/tried',
  ],
  ['etcd-restore-snapshot', 'ready/fence[h1]/data', 'aside[h1]/data'],
  ['etcd-restore-to-time', 'etcd/restore[h1]/restored', 'restore[h1]/restored'],
  ['etcd-enable-tls', 'peers/peersMembers[etcd-2]/peersNow', 'peersMembers[etcd-2]/now'],
  ['etcd-enable-tls', 'trials[etcd-2]/uses-2', 'trials[etcd-2]/call-1/uses-2'],
  ['kubernetes-restore', 'steps-7/stopServers[h1]/uses-1', 'stopServers/forEach-1[h1]/uses-1'],
])('in a call of %s, %s is now %s', async (runbook, former, now) => {
  expect(currentName(former, await calling(runbook))).toBe(now)
})

test.each(['fence[h1]/stop', 'fence/nothing', 'own/pause', 'own/steps-1/pause', 'service.stop'])(
  '%s stays as it is written',
  async (name) => expect(currentName(name, await calling('etcd-restore-snapshot'))).toBe(name),
)

test('a test may use former names in its answers, decisions and expectations', async () => {
  const program = await calling('etcd-backup')
  const read = readTests(
    'mine.test.yaml',
    `tests:
  - name: the retention fails
    given:
      etcd.backup: { path: /b, sha256: s, missed: [] }
      backup.list: { backups: [{ path: /b, sha256: s, state: sound }] }
      theirs/retention/uses-1: { fails: no space }
    expect:
      end: waiting
      waits: [retention/uses-1]
      includes: [retention/uses-1]
      steps: { retention/uses-1: waiting }
`,
  )
  const [one] = read.ok ? read.value.tests : []
  if (!read.ok || one === undefined) throw new Error(JSON.stringify(read))
  expect(checkTests(read.value, program, catalogue)).toEqual([])
  expect(await runTest(read.value, one, program, (_, given) => given)).toMatchObject({ misses: [] })
})
