import { expect, test } from '@jest/globals'
import { mainCluster } from './main-cluster.ts'

/**
 * Parses `a:x:abc` as member a of cluster x, whose members are a, b and c. A trailing `!` means that it serves quorum
 * reads.
 */
function claim(text: string) {
  const [memberId = '', clusterId = '', list = ''] = text.replace('!', '').split(':')
  return { memberId, clusterId, members: list.split('').map((id) => ({ id })), reads: text.endsWith('!') }
}

test.each<[situation: string, claims: string, size: number, main: string | undefined]>([
  ['one cluster', 'a:x:abc! b:x:abc! c:x:abc', 3, 'abc'],
  ['nobody answers', '', 3, ''],
  ['one was restored alone', 'a:y:a! b:x:abc! c:x:abc!', 3, 'bc'],
  ['one was forced into a new cluster, which keeps the ID', 'a:x:a! b:x:abc! c:x:abc!', 3, 'bc'],
  [
    'a member without a quorum follows the cluster that lists it',
    'a:x:a! b:x:abcde! c:x:abcde! d:x:abcde',
    5,
    'bcd',
  ],
  ['only one cluster has a quorum', 'a:y:a! b:x:abc', 3, 'a'],
  ['no cluster has a quorum, and one has the majority', 'a:y:ade b:x:abc c:x:abc', 3, 'bc'],
  ['two have a quorum, and none has the majority', 'a:y:a! b:x:b!', 3, undefined],
  ['each was restored without cluster flags, which gives the same IDs', 'a:x:a! a:x:a! a:x:a!', 3, undefined],
  ['the same, and one has lost its quorum by adding a member', 'a:x:ad a:x:a! a:x:a!', 3, undefined],
  ['a minority serves beside a majority without a leader', 'a:y:a! b:x:abc c:x:abc', 3, undefined],
])('%s', (_situation, claims, size, main) => {
  const found = mainCluster(claims.split(' ').filter(Boolean).map(claim), size)
  expect(found?.map(({ memberId }) => memberId).join('')).toBe(main)
})
