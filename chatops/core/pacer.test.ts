import { afterEach, beforeEach, expect, jest, test } from '@jest/globals'
import { Pacer, type Ticket, type Urgency } from './pacer.ts'
import { Unavailable } from './platform.ts'

beforeEach(() => void jest.useFakeTimers())
afterEach(() => void jest.useRealTimers())

function paced() {
  const stop = new AbortController()
  const pacer = new Pacer({ burst: 10, everyMs: 5000 }, stop.signal)
  const [beganMs, sent] = [Date.now(), [] as string[]]
  const send = (urgency: Urgency, ticket: Ticket = { urgency }) =>
    pacer.send(ticket, async () => sent.push(`${urgency} ${Date.now() - beganMs}`))
  return { stop, pacer, sent, send }
}

test('four answers go at once, however much else waits', async () => {
  const { sent, send } = paced()
  for (let run = 0; run < 100; run++) void send('news')
  await jest.advanceTimersByTimeAsync(60_000)
  expect(sent).toHaveLength(6 + 12)
  await Promise.all([1, 2, 3, 4].map(() => send('answer')))
  expect(sent.slice(-4)).toEqual(Array(4).fill('answer 60000'))
})

test('news go before an older status', async () => {
  const { sent, send } = paced()
  for (let run = 0; run < 6; run++) void send('answer')
  void send('status')
  void send('news')
  await jest.advanceTimersByTimeAsync(60_000)
  expect(sent.slice(6)).toEqual(['news 5000', 'status 20000'])
})

test('after a refusal by the server, an answer waits as long as the server says', async () => {
  const { pacer, sent, send } = paced()
  const refused = pacer.send({ urgency: 'news' }, () =>
    Promise.reject(new Unavailable('429', { retryAfterMs: 3000 })),
  )
  await expect(refused).rejects.toThrow('429')
  void send('answer')
  await jest.advanceTimersByTimeAsync(4000)
  expect(sent).toEqual([expect.stringMatching(/^answer 300[01]$/)])
})

test('a dropped request is not sent, and the end of the gateway rejects those that wait', async () => {
  const { stop, pacer, sent, send } = paced()
  const ticket: Ticket = { urgency: 'status', notBeforeMs: Date.now() + 1000 }
  const [dropped, waiting] = [send('status', ticket), send('status', { ...ticket })]
  ticket.dropped = true
  pacer.wake()
  expect(await dropped).toBeUndefined()
  stop.abort()
  await expect(waiting).rejects.toMatchObject({ name: 'AbortError' })
  expect(sent).toEqual([])
})
