import { expect, test } from '@jest/globals'
import type { RemoteCommand, RemoteHost } from '../../host/ssh/remote-host.ts'
import { sharingReads } from './shared-reads.ts'

/** Returns a function that starts a check. Each host responds with the total number of commands run so far. */
function checks() {
  const answers = new Map()
  let ran = 0
  const exec = async () => ({ code: 0, stdout: String(++ran), stderr: '' })
  return () => {
    const share = sharingReads(answers)
    return async (name: string, command: RemoteCommand) =>
      (await share({ name, address: name, exec } as unknown as RemoteHost).exec(command)).stdout
  }
}

const look: RemoteCommand = { argv: ['ls'], reads: true }

test('a second check gets the answer of the first, and a second look gets a new one', async () => {
  const begin = checks()
  const [first, second] = [begin(), begin()]
  expect([await first('h1', look), await second('h1', look)]).toEqual(['1', '1'])
  expect([await second('h1', look), await first('h1', look)]).toEqual(['2', '2'])
})

test.each<[string, string, RemoteCommand]>([
  ['host', 'h2', look],
  ['argument', 'h1', { ...look, argv: ['ls', '/'] }],
  ['stdin', 'h1', { ...look, stdin: 'x' }],
  ['user', 'h1', { ...look, privileged: true }],
  ['effect', 'h1', { argv: ['ls'] }],
])('a command with another %s is run', async (_, host, command) => {
  const begin = checks()
  await begin()('h1', look)
  expect(await begin()(host, command)).toBe('2')
})
