import { once } from 'node:events'
import { tmpdir } from 'node:os'
import { PassThrough } from 'node:stream'
import { expect, jest, test } from '@jest/globals'
import { runCommand } from './command.ts'

test('a command that has ended gets no signal, because its process ID may have been reused', async () => {
  const channel = Object.assign(new PassThrough(), { stderr: new PassThrough(), exit: jest.fn() })
  const running = runCommand(channel as never, ['/bin/sh', '-c', 'exit 3'], tmpdir(), {})
  await once(channel, 'finish')
  expect(channel.exit).toHaveBeenCalledWith(3)

  const kill = jest.spyOn(process, 'kill').mockReturnValue(true)
  try {
    running.hangUp()
    running.signal('TERM')
    expect(kill).not.toHaveBeenCalled()
  } finally {
    kill.mockRestore()
  }
})
