import { spawnSync } from 'node:child_process'
import { createHash, randomBytes } from 'node:crypto'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, test } from '@jest/globals'
import { shellScript } from '../activities/common/shell-script.ts'
import { hashesArgv, hashesInput, parseHashes } from '../activities/host/copy/copy-hashes.ts'
import { blockBytes, type ManifestEntry } from '../activities/host/copy/copy-manifest.ts'
import { logEnd } from '../activities/etcd/access/host/data-directories.ts'
import type { RemoteHost } from '../activities/host/ssh/remote-host.ts'

// Some scripts use Python if a host has it. They must give the same results without it.

const root = mkdtempSync(join(tmpdir(), 'quorate-python-'))
afterAll(() => rmSync(root, { recursive: true }))

const hashOf = (bytes: Buffer, name = 'sha256') => createHash(name).update(bytes).digest('hex')
const hasPython = process.platform === 'linux' && spawnSync('python3', ['-V']).status === 0

describe.each(hasPython ? ['with', 'without'] : ['without'])('%s Python', (way) => {
  /** Runs a command. The program `instead` is only needed without Python, so with Python it fails. */
  const run = ([program = '', ...args]: readonly string[], instead: string, input = '') => {
    const tools = mkdtempSync(join(root, 'tools-'))
    writeFileSync(join(tools, way === 'with' ? instead : 'python3'), '#!/bin/sh\nexit 1\n', { mode: 0o755 })
    const env = { ...process.env, PATH: `${tools}:${process.env['PATH']}` }
    const { status, stdout, stderr } = spawnSync(program, args, { input, env, encoding: 'utf8' })
    return { code: status, stdout, stderr }
  }

  const names = process.platform === 'linux' ? (['sha256', 'blake2b512'] as const) : (['sha256'] as const)
  test.each(names)('the blocks of a file are hashed with %s', (name) => {
    const blocks = [randomBytes(blockBytes), Buffer.alloc(blockBytes), randomBytes(77)]
    const files = [{ path: `it's a "file" $é`, sizeBytes: 2 * blockBytes + 77 } as ManifestEntry] as const
    writeFileSync(join(root, files[0].path), Buffer.concat(blocks))
    const { stdout } = run(hashesArgv(root, name, join(root, way)), 'dd', hashesInput(files))
    expect([...parseHashes(stdout, files, root).values()]).toEqual([blocks.map((each) => hashOf(each, name))])
  })

  test('the end of a log is the number of its bytes that are not zero', async () => {
    const [log, segment] = [join(root, `log-${way}`), '0000000000000000-0000000000000000.wal']
    mkdirSync(log)
    writeFileSync(join(log, segment), `${'a\0'.repeat(50_000)}${'\0'.repeat(200_000)}b\0`)
    const host = { exec: async ({ argv }: { argv: string[] }) => run(argv, 'tr') } as unknown as RemoteHost
    expect(await logEnd(host, log)).toEqual({ segment, written: 50_001 })
  })

  test('a snapshot must end with the SHA-256 of its data', () => {
    const verified = (bytes: Buffer) => {
      writeFileSync(join(root, 'snapshot'), bytes)
      // These bytes are not a database, so etcdutl is stubbed out. test/process/backup.full.test.ts uses real
      // snapshots.
      const snapshotFunctions = shellScript('etcd/access/database/snapshot-functions.sh')
      const own = 'snapshot_status() { echo {}; }'
      return run(
        ['sh', '-c', `${snapshotFunctions}${own}; verify_snapshot "$0"`, join(root, 'snapshot')],
        'head',
      )
    }
    const data = randomBytes(301 * 512)
    const whole = Buffer.concat([data, Buffer.from(hashOf(data), 'hex')])
    expect(verified(whole).stdout).toContain(`verified ${whole.length} ${hashOf(whole)}\n`)
    whole.writeUInt8(whole.readUInt8(data.length - 1) ^ 1, data.length - 1)
    expect(verified(whole)).toMatchObject({ code: 85, stderr: expect.stringContaining('is corrupted') })
  })
})
