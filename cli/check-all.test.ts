import { afterEach, expect, jest, test } from '@jest/globals'
import { checkAll } from './check-all.ts'

afterEach(() => void jest.useRealTimers())

const numbers = Array.from({ length: 120 }, (_, at) => at)

test('hosts that do not respond are waited for together, and the results keep their order', async () => {
  jest.useFakeTimers()
  const [said, timeouts]: [string[], (() => void)[]] = [[], []]
  const checking = checkAll(numbers, { noun: 'hosts', say: (line) => said.push(line) }, (number) => {
    return new Promise((resolve) => timeouts.push(() => resolve(number)))
  })
  expect(timeouts).toHaveLength(32)
  await jest.advanceTimersByTimeAsync(3000)
  expect(timeouts).toHaveLength(120)
  for (const timeOut of timeouts.toReversed()) timeOut()
  expect(await checking).toEqual(numbers)
  expect(said).toEqual(['Checking 120 hosts …', 'Checked 50 of 120 hosts.', 'Checked 100 of 120 hosts.'])
})

test('an error is passed on, and starts no further check', async () => {
  const check = jest.fn(() => Promise.reject(new Error('broken')))
  await expect(checkAll(numbers, { noun: 'hosts', say: Boolean, slots: 2 }, check)).rejects.toThrow('broken')
  expect(check).toHaveBeenCalledTimes(2)
})
