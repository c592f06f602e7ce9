import { appendFileSync } from 'node:fs'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { messageOf } from '../../dsl/util/text.ts'
import { describeOnHosts } from '../hosts/world.ts'
import { Operator } from '../odd/operator.ts'
import { selectSequences, sequenceCount } from '../odd/sequences/draw.ts'
import { playSequence } from '../odd/sequences/play.ts'
import { seed, shareOf } from '../support/breadth.ts'

const { QUORATE_ODD: selection = shareOf(sequenceCount), QUORATE_ODD_LOG: log } = process.env

describeOnHosts('sequences of faults and manual repairs', () => {
  let operator: Operator
  beforeAll(async () => {
    operator = await Operator.start()
  })
  afterAll(() => operator?.close())

  test.each(selectSequences(selection, seed))(
    '$title',
    async (sequence) => {
      const [story, beganMs]: [string[], number] = [[], Date.now()]
      const failure = await playSequence(operator, sequence, story).then(() => '', messageOf)
      const seconds = `${Math.round((Date.now() - beganMs) / 1000)} s`
      const line = [failure ? 'FAILED' : 'ok', sequence.title, seconds, story.join('; '), failure].join(' | ')
      if (log !== undefined) appendFileSync(log, `${line.replace(/\s+/g, ' ')}\n`)
      expect(failure && line).toBe('')
    },
    1_800_000,
  )
})
