import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals'
import { checkInPlaceOf } from './haproxy-config.ts'

/** Requires HAProxy to be installed. The host tests always have it. */
const describeHere = spawnSync('haproxy', ['-v']).status === 0 ? describe : describe.skip

describeHere('a new file is checked by HAProxy', () => {
  let directory: string
  let running: ChildProcess | undefined
  const at = (...path: readonly string[]) => join(directory, ...path)
  const timeouts = 'timeout connect 1s\n timeout client 1s\n timeout server 1s'
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'quorate-haproxy-'))
    mkdirSync(at('conf.d'))
    writeFileSync(
      at('main.cfg'),
      `defaults\n mode tcp\n ${timeouts}\nresolvers dns\n nameserver a 127.0.0.1:53\nfrontend f\n bind unix@${at('socket')}\n default_backend etcd\n`,
    )
    writeFileSync(at('conf.d', 'etcd.cfg'), back('10.0.0.1:2379'))
  })
  afterEach(async () => {
    if (running) {
      const gone = once(running, 'exit')
      running.kill('SIGTERM')
      await gone
    }
    running = undefined
    rmSync(directory, { recursive: true })
  })

  const back = (address: string) => `backend etcd\n server a ${address} check resolvers dns\n`

  async function start(...args: readonly string[]): Promise<void> {
    running = spawn('haproxy', ['-db', ...args], { cwd: directory, stdio: 'ignore' })
    while (!existsSync(at('socket'))) {
      if (running.exitCode !== null) throw new Error(`HAProxy ended with ${running.exitCode}.`)
      await new Promise((done) => setTimeout(done, 20))
    }
  }

  function check(text: string) {
    writeFileSync(at('conf.d', 'etcd.cfg.quorate-new'), text)
    const [program = '', ...args] = checkInPlaceOf(at('conf.d', 'etcd.cfg'))
    return spawnSync(program, [...args, at('conf.d', 'etcd.cfg.quorate-new')], { encoding: 'utf8' })
  }

  test.each([
    ['as files', ['-f', 'main.cfg', '-f', 'conf.d/etcd.cfg']],
    ['as a directory', ['-f', 'main.cfg', '-f', 'conf.d']],
    ['after two dashes', ['--', 'main.cfg', 'conf.d/etcd.cfg']],
  ])('together with the other files of the running HAProxy, %s', async (_how, args) => {
    await start(...args)
    expect(check(back('10.0.0.2:2379'))).toMatchObject({ status: 0 })
    const wrong = check(back('10.0.0.2:2379').replace('check', 'chekc'))
    expect(wrong.status).toBe(1)
    expect(wrong.stderr).toContain('chekc')
  })

  test('alone if no HAProxy runs: a file without a listener is valid', () => {
    expect(check('backend etcd\n server a 10.0.0.2:2379 check\n').status).toBe(0)
    expect(check('backend etcd\n sevrer a 10.0.0.2:2379\n').status).toBe(1)
  })
})
