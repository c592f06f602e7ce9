import { expect, test } from '@jest/globals'
import { messageText } from './addressed.ts'
import { whyAccountRefused } from './trust.ts'

const self = { id: '@quorate:example.org', name: 'Quorate (prod)' }
const pill = '<a href="https://matrix.to/#/@quorate:example.org">the bot</a>'

test.each([
  ['!quorate runs', {}, 'runs'],
  ['!quorate', {}, ''],
  ['!quorated runs', {}, undefined],
  ['@quorate:example.org runs', {}, 'runs'],
  ['@quorate:example.org: runs', {}, 'runs'],
  ['@quorate:example.org.evil runs', {}, undefined],
  ['quorate (PROD): runs', {}, 'runs'],
  ['Quorate (prod) runs', {}, undefined],
  ['Quorate (prod) runs', { mentioned: true }, 'runs'],
  ['the bot runs', { mentioned: true, html: `${pill} runs` }, 'runs'],
  ['the bot: runs', { html: '<a href="https://matrix.to/#/@eve:example.org">the bot</a>: runs' }, undefined],
  ['[Quorate](https://matrix.to/#/%40quorate%3Aexample.org) runs', {}, 'runs'],
  ['please ask @quorate:example.org', { mentioned: true }, undefined],
  ['> <@ada:example.org> !quorate retry\n> more\n\n!quorate runs', { reply: true }, 'runs'],
  ['> <@ada:example.org> !quorate retry\n\nwell', { reply: true }, undefined],
  ['!quorate run x host=db1.\u2060example.org', {}, 'run x host=db1.example.org'],
  ['`@quorate runs page 2`', {}, 'runs page 2'],
  ['!quorate run x\n  reason="two lines"', {}, 'run x\n  reason="two lines"'],
])(
  '%j with %j is addressed to the bot: %j',
  (body, { mentioned = false, html = '', reply = false }: Sent, expected) => {
    const mentions = { user_ids: mentioned ? [self.id] : [] }
    const message = {
      msgtype: 'm.text',
      body,
      formatted_body: html,
      'm.mentions': mentions,
      'quorate.choices': [],
    }
    const { text, addressed } = messageText(self, message, reply)
    expect(addressed ? text : undefined).toBe(expected)
  },
)

interface Sent {
  readonly mentioned?: boolean
  readonly html?: string
  readonly reply?: boolean
}

/** Other homeservers are covered here because the other tests use only one. */
test.each([
  ['@ada:example.org', true],
  ['@ada:EXAMPLE.org', true],
  ['@ada:partner.example', true],
  ['@ada:example.org:8448', false],
  ['@ada:sub.example.org', false],
  ['@ada:example.org.evil', false],
  ['@example.org:evil', false],
])('%s is accepted: %j', (account, accepted) => {
  expect(whyAccountRefused(account, self.id, ['partner.example']) === undefined).toBe(accepted)
})
