import { expect, test } from '@jest/globals'
import { needlessRestore, placementSentences, survivorLoss } from './sentences.ts'

test.each([
  [
    ['a', 'b', 'c'],
    [],
    'a on ha, b on hb, c on hc',
    'a on ha, b on hb, c on hc. The margin is 1: that many members can fail.',
  ],
  [['a'], [], 'a on ha', 'a on ha. The margin is 0: the cluster loses quorum again if any member fails.'],
  [
    ['a', 'b'],
    ['c', 'd'],
    'a on ha, b on hb; no host is left for c, d',
    'a on ha, b on hb. The margin is 0: the cluster loses quorum again if any member fails. No host is left for c, d. Add members afterwards (etcd-add-member).',
  ],
])('the placement of %j without %j', (members, left, placement, outlook) => {
  const seats = members.map((member) => ({ member, host: `h${member}` }))
  expect(placementSentences(seats, left)).toEqual({ placement, outlook })
})

test.each([
  ['start', 'NOTHING NEEDS TO BE LOST. Why. If you restore anyway:'],
  ['survivor', ''],
  ['snapshot', ''],
  ['none', ''],
])('the warning of a restore if %s is recommended', (recommend, warning) => {
  expect(needlessRestore(recommend, 'Why.')).toBe(warning)
})

const drops =
  "entries in the survivor's log were not known to be committed when it stopped, so etcd discards them."

test.each([
  [50, 50, '', 0, 0, "none found in any other member's log."],
  [50, 0, '', 0, 0, "none found in any other member's log."],
  [40, 45, '', 10, 0, '10 entries of another log (up to index 50).'],
  [
    49,
    48,
    '',
    1,
    1,
    "1 entry of another log (up to index 50). The last entry in the survivor's log was not known to be committed when it stopped, so etcd discards it.",
  ],
  [50, 47, '', 0, 3, `none found in any other member's log. The last 3 ${drops}`],
  [50, 50, 'Why.', -1, 0, "an unknown number. Why. Known to be lost: none found in any other member's log."],
  [
    40,
    38,
    'Why.',
    -1,
    2,
    `an unknown number. Why. Known to be lost: 10 entries of another log (up to index 50). The last 2 ${drops}`,
  ],
  [52, 52, 'Why.', -1, 0, "an unknown number. Why. Known to be lost: none found in any other member's log."],
])(
  'the loss with a log up to %i of 50, committed up to %i, and the doubt %j',
  (index, commit, why, entries, dropped, text) => {
    const loss = survivorLoss({ index, commit }, { knownIndex: 50, whyIndexUnknown: why })
    expect(loss).toEqual({ text, entries, dropped })
  },
)
