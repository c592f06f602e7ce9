import { expect, test } from '@jest/globals'
import type { EtcdCluster } from './cluster.ts'
import { compareHashes } from './compare-hashes.ts'

/**
 * A member is `REVISION@APPLIED/COMMITTED`, and `>` leads to its next status. The first member is the leader. Each hash
 * is its revision, so all members have one history as far as they have it.
 */
function clusterOf(members: readonly string[]) {
  const statuses = members.map((text) => text.split('>'))
  const endpoint = (host: string) => ({
    async status() {
      const left = statuses[Number(host)] ?? []
      const [revision, appliedIndex, raftIndex = appliedIndex] = `${left.length > 1 ? left.shift() : left[0]}`
        .split(/[@/]/)
        .map(Number)
      return { memberId: `m${host}`, leader: 'm0', version: '3.6.16', revision, appliedIndex, raftIndex }
    },
    hash: async (revision: number) => ({ hash: revision, hashRevision: revision, compactRevision: -1 }),
    key: async () => undefined,
  })
  return { endpoint } as unknown as EtcdCluster
}

test.each([
  ['all are idle', '5@9 5@9 5@9', 'same'],
  ['one has not heard of the last entry', '5@9 5@9 4@8', 'same'],
  ['one has not applied it', '5@9 5@9 4@8/9', 'same'],
  ['one applied it between the parts of its status', '5@9 5@9 4@9>5@9', 'same'],
  ['the leader answered before the last write', '4@8>5@9 5@9 5@9', 'same'],
  ['one has more revisions from the same entries', '1@9 1@9 5@9', 'different'],
  ['one has fewer', '5@9 5@9 4@9', 'different'],
  ['one is beyond the leader for good', '1@8 1@8 5@12', 'different'],
])('%s', async (_, text, outcome) => {
  const members = text.split(' ')
  const holders = members.map((_member, at) => ({ member: `m${at}`, host: `${at}` }))
  expect(await compareHashes(clusterOf(members), holders)).toMatchObject({ outcome })
})
