import { execFile } from 'node:child_process'
import { existsSync, readlinkSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { cacheDirectory } from '../../lab/programs/binaries.ts'
import { eventually } from '../support/until.ts'
import { startWorld, type World } from '../support/world.ts'
import { otherNode } from '../versions.mjs'

/** Runs the built product on a second supported Node version. The campaign also runs all unit tests on it. */

const { name, program: node } = otherNode(cacheDirectory())
const root = join(__dirname, '../..')

const withNode = existsSync(node) ? describe : describe.skip
withNode(`on ${name}`, () => {
  let world: World
  beforeAll(async () => {
    world = await startWorld({ members: 1, spares: 0, worker: { node } })
  })
  afterAll(() => world?.close())

  const quorate = async (...words: readonly string[]): Promise<string> => {
    const options = { cwd: root, env: { ...process.env, ...world.environment } }
    return (await promisify(execFile)(node, ['cli/bootstrap.mjs', ...words], options)).stdout
  }

  test('a worker takes a backup over SSH, and the command verifies its audit log', async () => {
    expect(readlinkSync(`/proc/${world.worker.pid()}/exe`)).toBe(node)
    const run = JSON.parse(await quorate('run', 'etcd-backup', '--cluster', 'demo', '--json').then(lastLine))
    expect(run).toMatchObject({ phase: 'done' })
    // The log verifies once the worker has sealed the run.
    expect(JSON.parse(await eventually(() => quorate('audit', 'verify', '--json')))).toMatchObject({
      ok: true,
    })
  })

  test('the examples compile and pass their tests', async () => {
    expect(await quorate('test', 'examples')).toMatch(/\n[1-9]\d* passed, 0 failed/)
  })
})

const lastLine = (text: string): string => text.trimEnd().split('\n').at(-1) ?? ''
