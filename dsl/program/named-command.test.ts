import { expect, test } from '@jest/globals'
import { commandsIn, commandText } from './named-command.ts'

test('a command is read back once', () => {
  const command = { runbook: 'a-b', cluster: 'prod.eu', inputs: { member: 'm-1', hosts: 'h1,h2' } }
  expect(commandsIn(`Use ${commandText(command)} or ${commandText(command)}.`, 'prod.eu')).toEqual([command])
})

test.each([
  ['another cluster', '`quorate run a -c other`'],
  ['a path', '`quorate run a -c demo -i file=/etc/shadow`'],
  ['another flag', '`quorate run a -c demo --override health`'],
  ['prose', 'Use quorate run a -c demo later.'],
])('%s is not checked', (_what, message) => expect(commandsIn(message, 'demo')).toEqual([]))

test('at most three commands are checked', () => {
  const message = ['a', 'b', 'c', 'd'].map((runbook) => commandText({ runbook, cluster: 'demo' })).join(' ')
  expect(commandsIn(message, 'demo').map(({ runbook }) => runbook)).toEqual(['a', 'b', 'c'])
})
