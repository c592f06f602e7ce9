import { expect, test } from '@jest/globals'
import { EtcdError } from '../../access/client/errors.ts'
import { addEntries } from './log-renew.ts'

/** A mock leader, because a real one cannot be made to fail an exact number of calls. */
function leaderThatFails(times: number) {
  let calls = 0
  const failed = { call: 'alarm', host: 'h1', url: 'http://127.0.0.1:1', words: 'etcdserver: leader changed' }
  return {
    async lengthenLog() {
      if (++calls <= times) throw new EtcdError(failed)
    },
  }
}

const { signal } = new AbortController()

test.each([
  [0, 2000],
  [1, 1999],
  [1999, 1],
])('a round with %i failed calls counts %i entries', async (failures, entries) => {
  expect(await addEntries(leaderThatFails(failures), signal)).toBe(entries)
})

test("a round that adds nothing fails with etcd's error", async () => {
  await expect(addEntries(leaderThatFails(2000), signal)).rejects.toThrow(/leader changed/)
})
