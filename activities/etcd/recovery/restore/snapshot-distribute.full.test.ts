import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from '@jest/globals'
import { launchHosts } from '../../../../lab/ssh-host/fixture.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import { createHosts } from '../../../host/ssh/hosts.ts'
import { spread } from './snapshot-distribute.ts'

test('a distribution fails only after its copies have ended, so that none outlives the rollback', async () => {
  const lab = await launchHosts(['a', 'b'])
  const hosts = createHosts(lab.inventory)
  try {
    const directory = ({ name }: { name: string }) => join(lab.home(name), 'received')
    const host = (name: string) => hosts.host(name)
    mkdirSync(directory({ name: 'a' }))
    writeFileSync(join(directory({ name: 'a' }), 'other'), 'copied')
    const { signal } = new AbortController()
    const given = { host, run: { key: 'run' }, step: 'sent', signal, progress: () => undefined }
    const context = given as unknown as ActionContext
    // Hashing the source fails at once, while the copy to b needs several commands.
    const distribution = {
      path: '/missing',
      to: ['b'],
      file: 'missing',
      backup: undefined,
      bytesPerSecond: 0,
    }
    await expect(spread(context, host('a'), distribution, directory)).rejects.toThrow('on a cannot be read')
    expect(readFileSync(join(directory({ name: 'b' }), 'other'), 'utf8')).toBe('copied')
  } finally {
    await hosts.close()
    await lab.stop()
  }
})
