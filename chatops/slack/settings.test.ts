import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from '@jest/globals'
import { readTextSync } from '../../activities/common/text-file.ts'
import { Misconfigured } from '../core/platform.ts'
import { readSlackSettings } from './settings.ts'

const good = {
  QUORATE_SLACK_BOT_TOKEN: 'xoxb-1',
  QUORATE_SLACK_APP_TOKEN: 'xapp-1',
  QUORATE_SLACK_CHANNELS: 'C0ONE, C0TWO C0ONE',
}
const http = { QUORATE_SLACK_APP_TOKEN: '', QUORATE_SLACK_SIGNING_SECRET: 'hush' }

test('Socket Mode', () => {
  expect(readSlackSettings(good, readTextSync)).toEqual({
    botToken: 'xoxb-1',
    way: { kind: 'socket', appToken: 'xapp-1' },
    channels: ['C0ONE', 'C0TWO'],
    apiUrl: 'https://slack.com/api/',
  })
})

test.each([
  ['127.0.0.1:3000', { host: '127.0.0.1', port: 3000 }],
  ['[::1]:80', { host: '::1', port: 80 }],
  ['bot.internal:8080', { host: 'bot.internal', port: 8080 }],
])('HTTP, on %s', (listen, where) => {
  const { way } = readSlackSettings({ ...good, ...http, QUORATE_SLACK_LISTEN: listen }, readTextSync)
  expect(way).toEqual({ kind: 'http', signingSecret: 'hush', ...where })
})

test('a secret from a file', () => {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-slack-'))
  const file = join(directory, 'token')
  writeFileSync(file, 'xoxb-2\n')
  const { QUORATE_SLACK_BOT_TOKEN: _, ...rest } = good
  expect(readSlackSettings({ ...rest, QUORATE_SLACK_BOT_TOKEN_FILE: file }, readTextSync).botToken).toBe(
    'xoxb-2',
  )
  const problem = problemsOf({ QUORATE_SLACK_BOT_TOKEN_FILE: file })
  expect(problem).toBe(
    'QUORATE_SLACK_BOT_TOKEN and QUORATE_SLACK_BOT_TOKEN_FILE are both set. Unset one of them.',
  )
  rmSync(directory, { recursive: true })
  expect(() => readSlackSettings({ ...rest, QUORATE_SLACK_BOT_TOKEN_FILE: file }, readTextSync)).toThrow(
    '(ENOENT)',
  )
})

test.each<[string, Record<string, string>, RegExp]>([
  ['no bot token', { QUORATE_SLACK_BOT_TOKEN: '' }, /^QUORATE_SLACK_BOT_TOKEN is not set/],
  ['a user token', { QUORATE_SLACK_BOT_TOKEN: 'xoxp-secret' }, /^QUORATE_SLACK_BOT_TOKEN is not a bot token/],
  ['neither', { QUORATE_SLACK_APP_TOKEN: '' }, /^Neither/],
  ['both', { QUORATE_SLACK_SIGNING_SECRET: 'secret' }, /both set/],
  ['a bot token for the app', { QUORATE_SLACK_APP_TOKEN: 'xoxb-secret' }, /starts with xapp-/],
  ['HTTP without an address', http, /^QUORATE_SLACK_LISTEN is not set/],
  ['no port', { ...http, QUORATE_SLACK_LISTEN: 'localhost' }, /^QUORATE_SLACK_LISTEN is not a valid address/],
  ['no channels', { QUORATE_SLACK_CHANNELS: ' ' }, /^QUORATE_SLACK_CHANNELS is not set/],
  ['a channel by name', { QUORATE_SLACK_CHANNELS: '#ops' }, /"#ops", which is not a channel id/],
  ['a Web API without TLS', { QUORATE_SLACK_API: 'http://proxy.example.org/' }, /^QUORATE_SLACK_API/],
])('%s is an error of one line, without the secret', (_what, change, sentence) => {
  const problem = problemsOf(change)
  expect(problem).toMatch(sentence)
  expect(problem).not.toMatch(/secret\b(?! mode)/)
  expect(problem.split('\n')).toHaveLength(1)
})

test('lists all invalid settings', () => {
  expect(problemsOf({ QUORATE_SLACK_BOT_TOKEN: '', QUORATE_SLACK_CHANNELS: '' }).split('\n')).toHaveLength(2)
})

function problemsOf(change: Readonly<Record<string, string>>): string {
  try {
    readSlackSettings({ ...good, ...change }, readTextSync)
  } catch (error) {
    if (error instanceof Misconfigured) return error.message
    throw error
  }
  return ''
}
