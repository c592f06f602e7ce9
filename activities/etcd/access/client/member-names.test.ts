import { expect, test } from '@jest/globals'
import type { Membership } from './answers.ts'
import { withKnownNames } from './member-names.ts'

const answer = (clusterId: string, ...names: string[]) => ({
  membership: {
    clusterId,
    members: names.map((name, id) => ({ id: String(id), name, clientUrls: name ? [`http://${name}`] : [] })),
  } as unknown as Membership,
})

test.each([
  ['another member knows the name', [answer('1', 'a', ''), answer('1', '', 'b')], answer('1', 'a', 'b')],
  ['no member knows it', [answer('1', 'a', ''), answer('1', 'a', '')], answer('1', 'a', '')],
  ['only another cluster knows it', [answer('1', 'a', ''), answer('2', 'a', 'b')], answer('1', 'a', '')],
  ['the names differ', [answer('1', 'a', 'b'), answer('1', 'a', 'c'), {}], answer('1', 'a', 'b')],
])('%s', (_case, answers, first) => {
  expect(withKnownNames<{ membership?: Membership }>(answers)[0]).toEqual(first)
})
