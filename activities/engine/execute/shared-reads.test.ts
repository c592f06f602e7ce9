import { afterEach, expect, jest, test } from '@jest/globals'
import type { RemoteCommand } from '../../host/ssh/remote-host.ts'
import { sharingReads, stepReads } from './shared-reads.ts'

/** Each host responds with the total number of commands run so far. */
function hosts() {
  let ran = 0
  const exec = async () => ({ code: 0, stdout: String(++ran), stderr: '' })
  return (share: ReturnType<typeof sharingReads>) => async (name: string, command: RemoteCommand) =>
    (await share({ name, address: name }, command, exec)).stdout
}

/** Returns a function that starts a check. */
function checks() {
  const [answers, through] = [new Map(), hosts()]
  return () => through(sharingReads(answers))
}

const look: RemoteCommand = { argv: ['ls'], reads: true }

afterEach(() => void jest.restoreAllMocks())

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
  ['listener', 'h1', { ...look, onPrint: () => undefined }],
])('a command with another %s is run', async (_, host, command) => {
  const begin = checks()
  await begin()('h1', look)
  expect(await begin()(host, command)).toBe('2')
})

test.each([
  ['nothing', '1'],
  ['a recorded change', '2'],
  ['a command that is not a read', '3'],
  ['a second', '2'],
])('after %s, the next part of a step gets answer %s', async (between, answer) => {
  let [hasChanged, nowMs] = [false, 0]
  jest.spyOn(process, 'uptime').mockImplementation(() => nowMs / 1000)
  const [begin, through] = [stepReads(() => hasChanged), hosts()]
  const ask = through(begin())
  await ask('h1', look)
  hasChanged = between === 'a recorded change'
  if (between === 'a command that is not a read') await ask('h2', { argv: ['rm'] })
  if (between === 'a second') nowMs = 1001
  expect(await through(begin())('h1', look)).toBe(answer)
})
