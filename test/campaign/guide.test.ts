import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { afterAll, expect, test } from '@jest/globals'
import { until } from '../support/until.ts'

/** Runs the guide's commands in order and compares their output with what the guide shows. */

const root = resolve(__dirname, '../..')
const directory = mkdtempSync(join(tmpdir(), 'quorate-guide-'))
const page = readFileSync(join(root, 'docs/tutorials/lab.md'), 'utf8').replaceAll(
  '/tmp/quorate-guide',
  join(directory, 'home'),
)
const blocks = Array.from(
  page.matchAll(/```sh\n(.*?)```\s*(?:```text\n(.*?)```)?/gs),
  ([, typed = '', shown = '']) => ({ typed, shown }),
)

/** The commands in the guide that are expected to wait or fail. */
const fails = /to=h[12]$|run (restart-member|etcd-clean-up)|^quorate (approve|watch)$/

/** Normalizes what varies between runs: numbers, run IDs and column widths. */
const comparable = (text: string): string =>
  text
    .replace(/\d+(\.\d+)*/g, '#')
    .replace(/\b[a-z]{5}(?= --ask)/g, 'RUN')
    .replace(/\s+/g, ' ')
    .trim()

const servers: ChildProcess[] = []
async function endServers(): Promise<void> {
  for (const server of servers.splice(0).filter(({ exitCode }) => exitCode === null)) {
    server.kill('SIGINT')
    await once(server, 'exit')
  }
}
afterAll(async () => {
  await endServers()
  rmSync(directory, { recursive: true })
})

test('the commands of the guide do what it says', async () => {
  expect(blocks.findIndex(({ typed }) => typed.includes('run --plan'))).toBeGreaterThan(2)
  mkdirSync(join(directory, 'bin'))
  symlinkSync(join(root, 'cli/bootstrap.mjs'), join(directory, 'bin/quorate'))
  cpSync(join(root, 'docs/guide'), join(directory, 'docs/guide'), { recursive: true })
  const options = {
    cwd: directory,
    env: { ...process.env, PATH: `${join(directory, 'bin')}:${process.env['PATH']}` },
  }
  let exports = ''
  for (const { typed, shown } of blocks) {
    let printed = ''
    for (const line of typed
      .trim()
      .split('\n')
      .filter((one) => one !== 'npm link')) {
      if (line.startsWith('export ')) exports += `${line}\n`
      else if (/^quorate (up|audit serve)/.test(line)) {
        if (line.startsWith('quorate up')) await endServers()
        const server = spawn('sh', ['-c', `${exports}exec ${line}`], options)
        servers.push(server)
        for (const stream of [server.stdout, server.stderr])
          stream.on('data', (chunk) => (printed += String(chunk)))
        const from = printed.length
        const isReady = () => /Ctrl-C|^Audit log: http/m.test(printed.slice(from))
        await until(line, () => isReady() || server.exitCode !== null, 120_000)
        expect({ line, printed, code: server.exitCode }).toMatchObject({ code: null })
      } else {
        const { status, stdout } = spawnSync('sh', ['-c', `${exports}exec 2>&1\n${line}`], {
          ...options,
          encoding: 'utf8',
          timeout: 120_000,
        })
        printed += stdout
        expect(status === 0 || fails.test(line) ? '' : `${line}: ${stdout}`).toBe('')
      }
    }
    const parts = shown.split(/…|\n/).map(comparable)
    for (const part of parts) expect(comparable(printed)).toContain(part)
  }
})
