import { spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, test } from '@jest/globals'
import { atMost } from '../../common/at-most.ts'
import { collect } from '../../common/in-order.ts'
import { shellScript } from '../../common/shell-script.ts'
import { evenFunctions } from './shell-functions.ts'

const directory = mkdtempSync(join(tmpdir(), 'quorate-even-'))
afterAll(() => rmSync(directory, { recursive: true }))

const MiB = 2 ** 20
const data = randomBytes(5 * MiB + 17)
const functions = `${evenFunctions}${shellScript('host/copy/read-range-function.sh')}`
const read = (name: string): Buffer => readFileSync(join(directory, name))

/** Times `work`. Rate limits are tested against a minimum duration, because a busy machine can only be slower. */
function tookMs(work: () => void): number {
  const startMs = performance.now()
  work()
  return performance.now() - startMs
}

describe.each(['dash', 'bash'])('in %s', (shell) => {
  const run = (script: string, input: Buffer = Buffer.alloc(0)) =>
    spawnSync(shell, ['-c', `${functions}${script}`], { cwd: directory, input, maxBuffer: 64 * MiB })

  test('a stream becomes a file, or a part of one', () => {
    expect(run('write_evenly whole', data).status).toBe(0)
    expect(read('whole').equals(data)).toBe(true)
    run('write_evenly whole 1', Buffer.from('new'))
    const changed = Buffer.from(data)
    changed.write('new', 4 * MiB)
    expect(read('whole').equals(changed)).toBe(true)
  })

  test('a command keeps its output and its exit code, and its shell goes on', () => {
    const { stdout } = run(`(run_evenly none 0 sh -c 'sleep 0.2; echo out; exit 7'); echo "$?"`)
    expect(String(stdout)).toBe('out\n7\n')
  })

  test('a writer does not get ahead of a slow flush', () => {
    mkdirSync(join(directory, shell))
    const slow = '#!/bin/sh\nsleep 0.3; wc -l <"$2" >>sizes; sleep 0.2; wc -l <"$2" >>sizes\n'
    writeFileSync(join(directory, shell, 'sync'), slow, { mode: 0o755 })
    const writer = 'until [ "$(wc -l <sizes)" -ge 6 ]; do echo >>lines; done'
    run(`: >lines; : >sizes; PATH=$PWD/${shell}:$PATH; run_evenly lines 0 sh -c '${writer}'`)
    const sizes = String(read('sizes')).trim().split('\n').map(Number)
    expect([0, 2, 4].some((at) => sizes[at] === sizes[at + 1])).toBe(true)
  })

  test('a command keeps to its rate', () => {
    const writer = 'for _ in $(seq 100); do head -c 10000 /dev/zero; sleep 0.001; done >paced'
    expect(tookMs(() => run(`run_evenly paced 500000 sh -c '${writer}'`))).toBeGreaterThan(700)
    expect(read('paced')).toHaveLength(1_000_000)
  })

  test.each([0, 8 * MiB])('blocks are read whole at a rate of %d', (rate) => {
    writeFileSync(join(directory, 'source'), data)
    const ms = tookMs(() =>
      expect(run(`read_range source 0 1 ${rate}`).stdout.equals(data.subarray(0, 4 * MiB))).toBe(true),
    )
    expect(ms).toBeGreaterThan(rate === 0 ? 0 : 499)
    expect(run(`read_range source 1 16 ${rate}`).stdout.equals(data.subarray(4 * MiB))).toBe(true)
  })
})

test('a stream through the worker keeps to its rate', async () => {
  const chunks = async function* () {
    for (let at = 0; at < data.length; at += 65_536) yield data.subarray(at, at + 65_536)
  }
  const startMs = performance.now()
  expect(Buffer.concat(await collect(atMost(20 * MiB, chunks()))).equals(data)).toBe(true)
  expect(performance.now() - startMs).toBeGreaterThan(200)
})
