import { afterEach, beforeEach, expect, test } from '@jest/globals'
import type { Alert } from '../../dsl/alerts/alert.ts'
import { defaultAlertRules } from '../../dsl/alerts/rules.ts'
import { alertsToken as token, firing, resolved } from '../../test/support/alerts.ts'
import { type Receiver, startReceiver } from './receiver.ts'

let receiver: Receiver
let sent: Alert[]
let store: () => Promise<void>

beforeEach(async () => {
  ;[sent, store] = [[], async () => undefined]
  receiver = await startReceiver({
    ...{ host: '127.0.0.1', port: 0, token, log: () => undefined, rules: async () => defaultAlertRules },
    send: (_target, alerts) => store().then(() => void sent.push(...alerts)),
  })
})
afterEach(() => receiver.close())

const down = firing({ alertname: 'etcdMembersDown', cluster: 'demo' })

async function post(body: unknown, authorization = `Bearer ${token}`) {
  const text = typeof body === 'string' ? body : JSON.stringify(body)
  const answer = await fetch(receiver.url, { method: 'POST', headers: { authorization }, body: text })
  return { status: answer.status, body: await answer.json() }
}

test('it says what it accepted and ignored, and keeps texts on one short line', async () => {
  const loud = {
    ...down,
    annotations: { description: `a\n\u001B[2J\u202Eb${'c'.repeat(999)}` },
    values: { B: 1 },
  }
  expect(
    await post({ orgId: 1, alerts: [loud, resolved(down), firing({ alertname: 'TestAlert' })] }),
  ).toMatchObject({
    status: 200,
    body: {
      accepted: [{ alert: 'etcdMembersDown', cluster: 'demo' }, {}],
      ignored: [{ alert: 'TestAlert' }],
    },
  })
  const [first, second] = sent
  expect(first?.summary).toMatch(/^a \[2J bc{150,200}…$/)
  expect([first?.id, first?.endedMs, typeof second?.endedMs]).toEqual([second?.id, undefined, 'number'])
})

test.each<[string, number, unknown, string?]>([
  ['no token', 401, { alerts: [down] }, ''],
  ['a wrong token', 401, { alerts: [down] }, `Bearer ${token}x`],
  ['no JSON', 400, '{'],
  ['no time', 400, { alerts: [{ ...down, startsAt: 'now' }] }],
  ['too many alerts', 400, { alerts: Array.from({ length: 1001 }, () => down) }],
  [
    'too many clusters',
    400,
    { alerts: Array.from({ length: 101 }, (_, at) => firing({ ...down.labels, cluster: `c${at}` })) },
  ],
  ['too many bytes', 413, { alerts: [down], more: 'x'.repeat(2 ** 22) }],
])('%s: %i, and nothing is started', async (_what, status, body, ...authorization) => {
  expect([(await post(body, ...authorization)).status, sent]).toEqual([status, []])
})

test('it asks the sender to try again while Temporal is away, and above its rate', async () => {
  store = () => Promise.reject(new Error('Temporal does not answer.'))
  expect(await post({ alerts: [down] })).toEqual({
    status: 503,
    body: { error: 'Temporal does not answer.' },
  })
  const statuses = new Set<number>()
  while (!statuses.has(503))
    for (const { status } of await Promise.all(Array.from({ length: 50 }, () => post({ alerts: [] }))))
      statuses.add(status)
  expect(statuses).toEqual(new Set([200, 503]))
})
