import { execFile, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, describe, expect, test } from '@jest/globals'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { readDataDirectories } from './data-directories.ts'

const root = mkdtempSync(join(tmpdir(), 'quorate-data-'))
const dataDir = join(root, 'data')
const database = join(dataDir, 'member/snap/db')
mkdirSync(join(dataDir, 'member/snap'), { recursive: true })
writeFileSync(database, '')
afterAll(() => rmSync(root, { recursive: true }))

/** Returns the path of a system program, or "" if it is not installed. */
const pathOf = (program: string): string =>
  execFileSync('sh', ['-c', 'command -pv "$0" || true', program], { encoding: 'utf8' }).trim()

describe.each(['flock', 'perl', 'python3'].filter(pathOf))('on a host that locks with %s', (locker) => {
  const PATH = join(root, locker)
  mkdirSync(PATH)
  for (const program of [locker, 'ls']) symlinkSync(pathOf(program), join(PATH, program))
  // flock holds its lock while `true` runs, so a slow `true` makes the checks overlap.
  writeFileSync(join(PATH, 'true'), `#!/bin/sh\n${pathOf('sleep')} 0.05\n`, { mode: 0o755 })
  const host = {
    exec: async ({ argv }: { argv: readonly string[] }) => ({
      ...(await promisify(execFile)('/bin/sh', argv.slice(1), { env: { PATH } })),
      code: 0,
    }),
  } as unknown as RemoteHost
  const isOpen = async () => (await readDataDirectories(host, { dataDir })).inPlace?.open

  test('looks at the same time do not take each other for etcd', async () => {
    expect(new Set(await Promise.all(Array.from({ length: 8 }, isOpen)))).toEqual(new Set(['no']))
  })

  test.each(['LOCK_EX', 'LOCK_SH'])('a database with the lock %s is open', async (lock) => {
    const hold = `use Fcntl ":flock"; open(F, "<", $ARGV[0]); flock(F, ${lock}); warn "locked"; <STDIN>`
    const holder = spawn('perl', ['-e', hold, database])
    await once(holder.stderr, 'data')
    const open = await isOpen().finally(() => holder.stdin.end())
    await once(holder, 'exit')
    expect(open).toBe('yes')
  })
})
