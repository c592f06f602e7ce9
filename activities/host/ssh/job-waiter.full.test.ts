import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, expect, test } from '@jest/globals'
import { type JobFrame, JobFrames } from './job-frames.ts'
import { runnerScript, waiterScript } from './job-script.ts'

const root = mkdtempSync(join(tmpdir(), 'quorate-waiter-'))
afterAll(() => rmSync(root, { recursive: true }))

/** Runs a job with some tools replaced. The script gets the path of its stdout as `$1`. */
async function runWith(tools: Readonly<Record<string, string>>, script: string) {
  const directory = mkdtempSync(join(root, 'job-'))
  for (const [name, text] of Object.entries(tools))
    writeFileSync(join(directory, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 })
  const out = join(directory, 'jobs/key/1/out')
  const job = [
    join(directory, 'jobs'),
    'key',
    'a',
    '-',
    '0',
    runnerScript,
    '{}',
    'sh',
    '-c',
    script,
    'sh',
    out,
  ]
  const { stdout } = await promisify(execFile)('sh', ['-c', waiterScript, 'wait', ...job], {
    env: { PATH: `${directory}:${process.env['PATH']}` },
    encoding: 'buffer',
    maxBuffer: 2 ** 24,
  })
  const frames: JobFrame[] = []
  new JobFrames((frame) => frames.push(frame)).push(stdout)
  expect(frames).toContainEqual({ kind: 'cut' })
  const pieces = frames.flatMap((frame) => (frame.kind === 'out' ? [frame] : []))
  return { pieces, bytesOnDisk: statSync(out).blocks * 512 }
}

const noHoles = { fallocate: 'exit 1' }

test.concurrent.each([
  ['with holes', {}],
  ['without holes', noHoles],
])('a job that prints while its output is limited loses no byte, %s', async (_name, tools) => {
  const { pieces, bytesOnDisk } = await runWith(
    tools,
    `seq 1000000 1999999; i=2000000
    until [ -e "$1.hole" ] || [ -e "$1.cut" ]; do echo $i; i=$((i + 1)); done
    seq $i $((i + 999)); echo LAST`,
  )
  // Each line has eight bytes, so its number tells its position.
  for (const { from, bytes } of pieces) {
    const lines = bytes
      .toString('latin1', (8 - (from % 8)) % 8)
      .split('\n')
      .slice(0, -2)
    const first = 1_000_000 + Math.ceil(from / 8)
    expect(lines.find((line, at) => line !== String(first + at))).toBeUndefined()
  }
  expect(pieces.at(-1)?.bytes.subarray(-13).toString()).toMatch(/^\d{7}\nLAST\n$/)
  expect(bytesOnDisk).toBeLessThan(4_000_000)
})

test.concurrent.each([
  ['echo LAST', 'LAST\n'],
  [':', '\n[the end was dropped: the disk was nearly full]\n'],
])('without holes, output that would fill the disk is dropped, with a gap before: %s', async (then, end) => {
  const { pieces } = await runWith(
    { ...noHoles, df: 'echo; echo disk 9000 8000 1000' },
    `head -c 5000000 /dev/zero; until [ -e "$1.cut" ]; do sleep 0.1; done; ${then}`,
  )
  expect(pieces.at(-1)).toMatchObject({ from: 5_000_001, bytes: Buffer.from(end) })
})
