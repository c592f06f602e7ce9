import { expect, test } from '@jest/globals'
import { sampleSurvey } from '../../../../test/support/samples/survey.ts'
import type { ServiceFacts } from '../../access/managers/proof.ts'
import { type DownFacts, judgeDown, whyOwnWrites } from './member-down.ts'

const stopped: ServiceFacts = {
  service: 'stopped',
  clientPort: 'closed',
  peerPort: 'closed',
  dataDir: 'absent',
}
const facts = (over: Partial<DownFacts> = {}): DownFacts => ({
  member: 'm2',
  host: 'h2',
  answers: false,
  stray: false,
  reachedFrom: [],
  own: { kind: 'answers', facts: stopped },
  ...over,
})
const silent = { kind: 'silent', why: 'no route to host.' } as const

test.each<[situation: string, facts: DownFacts, down: boolean, why: RegExp]>([
  ['nothing runs on its host', facts(), true, /etcd is not running on h2\.$/],
  [
    'nothing runs, and its data is there',
    facts({ own: { kind: 'answers', facts: { ...stopped, dataDir: 'closed' } } }),
    true,
    /starting it again may be enough/,
  ],
  ['its host is silent too', facts({ own: silent }), true, /h2 is unreachable over SSH: no route to host\./],
  ['it answers', facts({ answers: true }), false, /m2 responds to the worker/],
  [
    'only the worker cannot reach it',
    facts({ own: silent, reachedFrom: ['h1', 'h3'] }),
    false,
    /h1, h3 are able to reach its ports/,
  ],
  [
    'its process runs and does not answer',
    facts({ own: { kind: 'answers', facts: { ...stopped, service: 'running', dataDir: 'open' } } }),
    false,
    /On h2, the service manager reports it as running, a process has its database open/,
  ],
])('%s', (_situation, seen, down, why) => {
  const verdict = judgeDown(seen)
  expect(verdict.down).toBe(down)
  expect(verdict.why).toMatch(why)
})

test.each<[string, DownFacts, string]>([
  ['its host says that nothing runs', facts(), 'yes'],
  ['another cluster answers in its place', facts({ answers: true, stray: true }), 'yes'],
  ['nobody hears from its host', facts({ own: silent }), 'unknown'],
  ['only another host hears from it', facts({ own: silent, reachedFrom: ['h1'] }), 'no'],
])('the verdict when %s', (_situation, seen, verdict) => expect(judgeDown(seen).verdict).toBe(verdict))

test('a host that answers can be fenced, and one that does not may still run etcd', () => {
  expect(judgeDown(facts())).toMatchObject({ sshReachable: true, running: false })
  expect(judgeDown(facts({ own: silent }))).toMatchObject({ sshReachable: false, running: false })
})

test.each<[situation: string, gone: readonly string[], dataOf: string | undefined, why: RegExp]>([
  ['it has the data of the cluster', [], 'c1', /^$/],
  ['it has no data', [], undefined, /^$/],
  ['it was removed by hand', ['etcd-2'], 'c1', /^$/],
  ['it has the data of another cluster', [], 'c2', /a different cluster \(c2, not c1\)/],
  ['most members were removed', ['etcd-2', 'etcd-3'], 'c1', /force-new-cluster/],
])('whether a member has writes of its own if %s', (_situation, gone, dataOf, why) => {
  const { etcd } = sampleSurvey({ member: Object.fromEntries(gone.map((name) => [name, { id: '' }])) })
  expect(whyOwnWrites(etcd, 'etcd-2', dataOf)).toMatch(why)
})
