import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { expect, test } from '@jest/globals'
import { readUp } from '../../cli/home.ts'
import { quorateProcess } from '../support/cli-process.ts'
import { until } from '../support/until.ts'
import { serverProcess } from '../support/world.ts'

test('`quorate up --chat` has a bot that two people talk to, and its runs outlast a restart', async () => {
  const home = mkdtempSync(join(tmpdir(), 'quorate-up-chat-'))
  const environment = { QUORATE_HOME: home, QUORATE_RUNBOOKS: join(__dirname, '../runbooks') }
  const command = [resolve(__dirname, '../../cli/bootstrap.mjs'), 'up', '--chat']
  const up = serverProcess({
    what: 'lab',
    command,
    environment,
    logFile: join(home, 'up.log'),
    ready: /Press Ctrl-C/,
  })
  const quorate = async (...words: string[]) => (await quorateProcess(words, environment)).out
  try {
    await up.start()
    expect(await quorate('chatops', 'talk', 'status')).toMatch(/demo is healthy: 3 members/)
    expect(await quorate('chatops', 'people')).toMatch(/ada.*\n.*grace/)
    const [id = ''] = (await quorate('run', 'ask-and-wait', '-c', 'demo', '--detach')).split('\n')
    await until('the question in the room', async () =>
      (await quorate('chatops', 'talk', 'show', id)).includes('✋'),
    )
    expect(await quorate('chatops', 'talk', '--as', 'grace', 'approve', id)).toMatch(/Accepted: approve/)
    await until('the end', async () => new RegExp(`${id} +done`).test(await quorate('runs')))
    const [open = ''] = (await quorate('run', 'ask-and-wait', '-c', 'demo', '--detach')).split('\n')

    await up.stop()
    await up.start()
    expect(await quorate('runs')).toMatch(new RegExp(`${open} +terminated.*${id} +done`, 's'))
    expect(await (await fetch(`${readUp(home)?.recordUrl}runs/${id}`)).text()).toContain(
      'matrix:@grace:localhost',
    )
  } finally {
    await up.stop()
    rmSync(home, { recursive: true, force: true })
  }
})
