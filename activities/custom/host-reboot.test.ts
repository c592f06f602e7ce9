import { readFileSync } from 'node:fs'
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

// Another system has no boot ID, and cannot be the Linux host that is rebooted.
const own = process.platform === 'linux' ? readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim() : ''
const onLinux = (answer: string): string => (own === '' ? 'yes' : answer)

test.each([
  ['has the boot ID of the worker', own || 'other', { code: 0, stdout: '' }, onLinux('no')],
  ['has a container with that ID', 'other', { code: 0, stdout: `${own}\n` }, onLinux('no')],
  ['cannot list its containers', 'other', { code: 1, stdout: '', stderr: '' }, onLinux('unknown')],
  ['is another machine', 'other', { code: 0, stdout: '' }, 'yes'],
])('the precondition for a host without a loopback address that %s', async (_what, bootId, search, is) => {
  const answers = [{ code: 0, stdout: ` ${bootId}\n` }, search]
  const host = { name: 'h1', workDir: '/var/lib/quorate', exec: async () => answers.shift() }
  const inventory = { hosts: { h1: { address: 'etcd.example', ssh: {} } }, clusters: {} }
  const context = { host: () => host, inventory, run: { key: 'run' }, step: 'reboot' } as never
  const [rebootable] = hostReboot.prepare({ host: 'h1' }).preconditions ?? []
  expect(await rebootable?.check(context)).toMatchObject({ is })
})
