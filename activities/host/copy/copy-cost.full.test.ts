import { spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { type HostsFixture, launchHosts } from '../../../lab/ssh-host/fixture.ts'
import { sealedSegments } from '../../etcd/access/host/wal-sealed.ts'
import { createHosts, type Hosts } from '../ssh/hosts.ts'
import { copyAhead, copyExactly } from './copy.ts'
import { blockBytes } from './copy-manifest.ts'
import { shellScript } from '../../common/shell-script.ts'

/** Programs that read, hash or send blocks. */
const counted = ['dd', 'b2sum', 'sha256sum', 'openssl', 'python3', 'ssh']

const tools = mkdtempSync(join(tmpdir(), 'quorate-counted-'))
const log = join(tools, 'log')
let lab: HostsFixture
let hosts: Hosts

beforeAll(async () => {
  for (const name of counted) {
    const script = `#!/bin/sh\necho ${name} "$1" >>${log}\nPATH=$\{PATH#*:} exec ${name} "$@"\n`
    writeFileSync(join(tools, name), script, { mode: 0o755 })
  }
  lab = await launchHosts(['a', 'b'], { path: `${tools}:${process.env['PATH']}` })
  hosts = createHosts(lab.inventory)
})
afterAll(async () => {
  await hosts.close()
  await lab.stop()
  rmSync(tools, { recursive: true })
})

/** Copies a directory from a to b. Returns the programs that were started, each with its first argument. */
async function startedByCopy(name: string, copy = copyExactly): Promise<readonly string[]> {
  writeFileSync(log, '')
  await copy({
    from: hosts.host('a'),
    fromPath: join(lab.home('a'), name),
    to: hosts.host('b'),
    toPath: join(lab.home('b'), name),
    key: name,
    transport: 'direct',
  })
  return readFileSync(log, 'utf8').split('\n').slice(0, -1)
}

test('the scripts use the same size of blocks as the plan', () => {
  const script = `${shellScript('host/copy/block-size.sh')}echo $((block_pieces * piece_bytes))`
  expect(Number(spawnSync('sh', ['-c', script], { encoding: 'utf8' }).stdout)).toBe(blockBytes)
})

test('a copy starts fewer than one program for each block at both ends together, or five without Python', async () => {
  const startedFor = async (blocks: number): Promise<number> => {
    mkdirSync(join(lab.home('a'), `${blocks}`))
    writeFileSync(join(lab.home('a'), `${blocks}/file`), randomBytes(blocks * blockBytes))
    return (await startedByCopy(`${blocks}`)).length
  }
  const few = await startedFor(8)
  const more = (await startedFor(24)) - few
  const hasPython = process.platform === 'linux' && spawnSync('python3', ['-V']).status === 0
  expect(few).toBeLessThan(hasPython ? 20 : 60)
  expect(more / 16).toBeLessThan(hasPython ? 1 : 4.5)
})

test('the final copy starts ssh once to send a change, and once to hang up', async () => {
  const file = join(lab.home('a'), 'changed', 'file')
  mkdirSync(join(lab.home('a'), 'changed'))
  writeFileSync(file, 'before')
  await startedByCopy('changed', copyAhead)
  writeFileSync(file, 'after')
  expect((await startedByCopy('changed')).filter((line) => line.startsWith('ssh '))).toHaveLength(2)
})

test('the final copy reads the newest segment of a log, and a sealed one only if it has changed', async () => {
  const names = [0, 1, 2].map((number) => `000000000000000${number}-0000000000000000.wal`)
  const [, changed = '', newest = ''] = names
  const on = (host: string, name = '') => join(lab.home(host), 'log', name)
  mkdirSync(on('a'))
  for (const name of names) writeFileSync(on('a', name), randomBytes(1000))
  await startedByCopy('log', (request) => copyAhead(request, sealedSegments))
  // Make the change look older than the hashes, as if the clock had been set back.
  writeFileSync(on('a', changed), randomBytes(1000))
  utimesSync(on('a', changed), 1, 1)
  const started = await startedByCopy('log')
  const read = names.filter((name) => started.includes(`dd if=./${name}`))
  // macOS has no `stat -c`.
  expect(read).toEqual(process.platform === 'darwin' ? names : [changed, newest])
  for (const name of names) expect(readFileSync(on('b', name))).toEqual(readFileSync(on('a', name)))
})
