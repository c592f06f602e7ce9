import { appendFileSync } from 'node:fs'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { describeOnHosts } from '../hosts/world.ts'
import { type Case, nameOf, selectCases, shrinkCase } from './draw.ts'
import { Operator } from './operator.ts'
import { playCase } from './play.ts'

const { QUORATE_ODD_LOG: log, QUORATE_ODD_SHRINK: shrinks } = process.env

/** No smaller case is started after this time, so that a failure does not hold up the campaign. */
const shrinkMs = 5 * 60_000

/**
 * Registers a test for each case of a selection (see `selectCases`). A failed case is shrunk unless QUORATE_ODD_SHRINK
 * is 0. If QUORATE_ODD_LOG is set, one line per case is appended to that file.
 */
export function testOddClusters(selection: string, seed: number): void {
  describeOnHosts('odd clusters', () => {
    let operator: Operator
    beforeAll(async () => {
      operator = await Operator.start()
    })
    afterAll(() => operator?.close())

    for (const { title, drawn } of selectCases(selection, seed))
      test(`${title}: ${nameOf(drawn)}`, async () => {
        const before = operator.rejections().length
        expect(await tryCase(operator, title, drawn)).toBe('')
        expect(operator.rejections().slice(before)).toEqual([])
      }, 3_600_000)
  })
}

/** Returns a failure report, or "" if the case passes. */
async function tryCase(operator: Operator, title: string, drawn: Case): Promise<string> {
  const { failure, story } = await playCase(operator, drawn)
  const result = failure === undefined ? 'ok' : `FAILED ${failure.stage}`
  const line = [result, title, nameOf(drawn), story.join(', '), failure?.message ?? ''].join(' | ')
  if (log !== undefined) appendFileSync(log, `${line.replace(/\s+/g, ' ')}\n`)
  if (failure === undefined) return ''
  const logTail = operator.workerLog().slice(-3000)
  const deadlineMs = Date.now() + shrinkMs
  const fails = async (smaller: Case) =>
    Date.now() < deadlineMs && (await playCase(operator, smaller)).failure?.stage === failure.stage
  return [
    `${failure.stage}: ${failure.message}`,
    `Before that: ${story.join(', ')}`,
    `The worker's log ends with: ${logTail}`,
    `Again (${title}): ${commandOf(drawn)}`,
    ...(shrinks === '0' ? [] : [`Smallest case found: ${commandOf(await shrinkCase(drawn, fails))}`]),
  ].join('\n')
}

const commandOf = (drawn: Case): string =>
  `QUORATE_ODD=${nameOf(drawn)} npm run campaign -- --only campaign/odd`
