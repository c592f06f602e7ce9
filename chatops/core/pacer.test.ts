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

test('three answers and a decision go at once, however much else waits', async () => {
  const { sent, send } = paced()
  for (let run = 0; run < 100; run++) void send('news')
  await jest.advanceTimersByTimeAsync(60_000)
  expect(sent).toHaveLength(6 + 12)
  for (let answer = 0; answer < 10; answer++) void send('answer')
  await send('decision')
  expect(sent.slice(18)).toEqual([...Array(3).fill('answer 60000'), 'decision 60000'])
})

test('a decision and the progress that follows it go before older requests', async () => {
  const { sent, send } = paced()
  for (let run = 0; run < 10; run++) void send('decision')
  for (const urgency of ['cleanup', 'news', 'answer', 'progress', 'decision'] as const) void send(urgency)
  await jest.advanceTimersByTimeAsync(120_000)
  expect(sent.slice(10)).toEqual([
    'decision 5000',
    'progress 10000',
    'answer 20000',
    'news 40000',
    'cleanup 60000',
  ])
})

test('steps and news share the rate', async () => {
  const { sent, send } = paced()
  for (let run = 0; run < 100; run++) for (const urgency of ['news', 'status'] as const) void send(urgency)
  await jest.advanceTimersByTimeAsync(100_000)
  const count = (urgency: Urgency) => sent.filter((one) => one.startsWith(urgency)).length
  expect([count('status'), count('news')]).toEqual([11, 15])
})

test('a rate without a burst sends every kind of request', async () => {
  const pacer = new Pacer({ burst: 1, everyMs: 1000 }, new AbortController().signal)
  expect(await pacer.send({ urgency: 'cleanup' }, async () => 'sent')).toBe('sent')
})

test('after a refusal by the server, a decision waits as long as the server says', async () => {
  const { pacer, sent, send } = paced()
  const refused = pacer.send({ urgency: 'news' }, () =>
    Promise.reject(new Unavailable('429', { retryAfterMs: 3000 })),
  )
  await expect(refused).rejects.toThrow('429')
  void send('decision')
  await jest.advanceTimersByTimeAsync(4000)
  expect(sent).toEqual([expect.stringMatching(/^decision 300[01]$/)])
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
