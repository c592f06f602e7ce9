import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { called } from '../../test/chat/slack-blocks.ts'
import { type Service, startReceivers } from '../../test/support/notice-receivers.ts'
import type { NotifyRequest } from '../../workflows/contract/notices.ts'
import { notifyChannels } from './notify.ts'

let receivers: Awaited<ReturnType<typeof startReceivers>>
beforeAll(async () => {
  process.env['QUORATE_TEST_PAGER'] = 'k'.repeat(32)
  receivers = await startReceivers()
})
afterAll(() => receivers.close())

const run = { id: 'etcd-recover-demo-kfwtz', key: 'key', runbook: 'etcd-recover', hash: '', cluster: 'demo' }
const links = {
  ui: { base: 'https://ui.example', namespace: 'default' },
  recordUrl: 'https://record.example/',
}

async function sent(format: Service, text: string) {
  const key = format === 'pagerduty' ? 'env:QUORATE_TEST_PAGER' : undefined
  const channels = { one: { url: receivers.urlOf(format), format, events: ['failed'] as const, key } }
  const result = await notifyChannels(
    { run, step: '', event: 'failed', name: 'end', text },
    async () => channels,
    links,
  )
  expect(result).toEqual({ told: ['one'], failed: [] })
  return receivers.taken(format).at(-1)
}

const formats = ['slack', 'mattermost', 'teams', 'discord', 'pagerduty'] as const

test.each(formats)('%s accepts a notice with its links, also the longest', async (format) => {
  for (const text of [
    'It failed.\n\nThe disk is full.',
    '界'.repeat(4000),
    'a\n'.repeat(2000),
    '"'.repeat(4000),
  ]) {
    const body = JSON.stringify(await sent(format, text))
    expect(body).toContain('https://ui.example/namespaces/default/workflows/etcd-recover-demo-kfwtz')
    expect(body).toContain('https://record.example/runs/key')
  }
})

test('the text of a host mentions nobody, and cannot leave its block', async () => {
  const text = '<!channel> @everyone <@U1>\n```\n[x](https://evil.example)'
  const slack = await sent('slack', text)
  expect(called(slack.blocks, slack.text, false)).toEqual([])
  const [{ text: mattermost }, discord] = [await sent('mattermost', text), await sent('discord', text)]
  expect(discord.allowed_mentions).toEqual({ parse: [] })
  expect(mattermost).not.toContain('<')
  for (const written of [mattermost, discord.content]) {
    const [before, block, after, ...more] = written.split('```')
    expect([before, more]).toEqual(['', []])
    expect([block.includes('evil'), after.includes('evil')]).toEqual([true, false])
  }
})

test('a problem has one alert in PagerDuty, which its end resolves', async () => {
  const pager = { url: receivers.urlOf('pagerduty'), key: 'env:QUORATE_TEST_PAGER' }
  const channels = { pager: { ...pager, format: 'pagerduty', events: ['failed'] } } as const
  const alertOf = async (id: string, more: Pick<NotifyRequest, 'event' | 'problem'>) => {
    const request = { run: { ...run, id, key: id }, step: '', name: 'end', text: 'A text.', ...more }
    expect(await notifyChannels(request, async () => channels, links)).toMatchObject({ told: ['pager'] })
    const { event_action, dedup_key } = receivers.taken('pagerduty').at(-1)
    return `${event_action} ${dedup_key}`
  }
  expect([
    await alertOf('a', { event: 'failed', problem: { key: 'a/gap', isOver: false } }),
    await alertOf('a', { problem: { key: 'a/gap', isOver: true } }),
    await alertOf('nightly-2027-03-01T02:00:00Z', { event: 'failed' }),
    await alertOf('nightly-2027-03-02T02:00:00Z', { event: 'failed' }),
    await alertOf('nightly-2027-03-03T02:00:00Z', { event: 'done' }),
  ]).toEqual([
    'trigger quorate/a/gap',
    'resolve quorate/a/gap',
    'trigger quorate/nightly',
    'trigger quorate/nightly',
    'resolve quorate/nightly',
  ])
})
