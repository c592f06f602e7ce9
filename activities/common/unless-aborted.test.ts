import { getEventListeners } from 'node:events'
import { expect, test } from '@jest/globals'
import { unlessAborted } from './unless-aborted.ts'

test('settles like the work, and leaves no listener on the signal', async () => {
  const { signal } = new AbortController()
  expect(await unlessAborted(Promise.resolve(1), undefined)).toBe(1)
  expect(await unlessAborted(Promise.resolve(2), signal)).toBe(2)
  await expect(unlessAborted(Promise.reject(new Error('failed')), signal)).rejects.toThrow('failed')
  await new Promise(setImmediate)
  expect(getEventListeners(signal, 'abort')).toEqual([])
})

test('the reason of the signal wins over a failure that the abort causes', async () => {
  const stop = new AbortController()
  const work = new Promise((_, reject) =>
    stop.signal.addEventListener('abort', () => reject(new Error('own'))),
  )
  const waiting = unlessAborted(work, stop.signal)
  stop.abort(new Error('overdue'))
  await expect(waiting).rejects.toThrow('overdue')
})

test('throws the given error if the signal has already aborted, even if the work is done', async () => {
  const waiting = unlessAborted(Promise.resolve(1), AbortSignal.abort(), () => new Error('interrupted'))
  await expect(waiting).rejects.toThrow('interrupted')
})
