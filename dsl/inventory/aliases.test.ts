import { expect, test } from '@jest/globals'
import { parse } from 'yaml'
import { despiteAliases } from './aliases.ts'
import { moveMember } from './change-members.ts'

const moved = (spares: string, more: string) => {
  const text = `hosts:\n  h1: &host { address: a }\n  h2: { <<: *host }\nclusters:\n  one:\n    members: { m: h1 }\n    spares: ${spares}\n${more}`
  const edited = despiteAliases(text, (written) =>
    moveMember(written, { cluster: 'one', member: 'm', to: 'h2' }),
  )
  return edited.ok ? edited.text : edited.message
}

test('an edit keeps the aliases that it does not concern', () => {
  expect(moved('[h2]', '')).toMatch(/\*host.*m: h2.*\[h1\]/s)
})

test('an edit of an anchored value does not change its aliases', () => {
  const { clusters } = parse(moved('&pool [h2]', '  two: { members: { n: h3 }, spares: *pool }\n'))
  expect([clusters.one.spares, clusters.two.spares]).toEqual([['h1'], ['h2']])
})
