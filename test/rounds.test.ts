import { expect, test } from '@jest/globals'
import fc from 'fast-check'
import { roundOf } from './campaign/rounds.mjs'

const sizes = fc.array(fc.integer({ min: 1, max: 1000 }), { minLength: 1, maxLength: 300, size: 'max' })

test('consecutive seeds run every part once and every share of a matrix, each within the time limit', () => {
  const covers = (seconds: readonly number[], first: number): void => {
    const files = seconds.map((one, at) => ({ path: `file-${at}`, seconds: one, isMatrix: false }))
    const parts = [...files, { path: 'matrix', seconds: 20_000, isMatrix: true }]
    const rounds = Array.from({ length: roundOf(0, parts).count }, (_, at) => roundOf(first + at, parts))
    expect(rounds.flatMap(({ paths }) => paths.filter((path) => path !== 'matrix')).toSorted()).toEqual(
      files.map(({ path }) => path).toSorted(),
    )
    expect(new Set(rounds.map(({ index }) => index)).size).toBe(rounds.length)
    expect(rounds.filter(({ paths, minutes }) => !paths.includes('matrix') || minutes > 150)).toEqual([])
  }
  fc.assert(fc.property(sizes, fc.nat(1_000_000), covers), { seed: 1, numRuns: 30 })
})
