import { expect, jest, test } from '@jest/globals'
import type { ActionContext } from '../engine/action/action.ts'
import { hostReboot } from './host-reboot.ts'

// The host is a mock, because the ID would have to become unreadable between the precondition and the step.
test('a host whose boot ID cannot be read is not rebooted', async () => {
  const job = jest.fn()
  const host = {
    name: 'h1',
    workDir: '/var/lib/quorate',
    exec: async () => ({ code: 0, stdout: ' \n' }),
    job,
  }
  const context = { host: () => host, run: { key: 'run' }, step: 'reboot' } as unknown as ActionContext
  await expect(hostReboot.prepare({ host: 'h1' }).run(context)).rejects.toThrow(/was not rebooted/)
  expect(job).not.toHaveBeenCalled()
})
