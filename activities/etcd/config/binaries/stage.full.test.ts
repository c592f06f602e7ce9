import { createHash } from 'node:crypto'
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, beforeEach, expect, test } from '@jest/globals'
import { createBinaryFinder, type EtcdBinaries } from '../../../../lab/programs/binaries.ts'
import { type LabActions, startLabActions } from '../../../../test/support/lab-actions.ts'
import { until } from '../../../../test/support/until.ts'

/** Uploads the binaries of an etcd version from the worker's machine to a host over SSH. */

let lab: LabActions
let root: string
let programs: EtcdBinaries

beforeAll(async () => {
  root = mkdtempSync(join(tmpdir(), 'quorate-stage-'))
  programs = await createBinaryFinder().etcd('3.7')
  lab = await startLabActions({
    members: 1,
    spares: 0,
    inventory: (text) =>
      text
        .replace(/^( +)binDir:/m, `$1versionsDir: ${join(root, 'versions')}\n$1binDir:`)
        .replace(/^( +)members:/m, `$1binaries: ${join(root, 'binaries')}\n$1members:`),
  })
})
afterAll(async () => {
  await lab?.close()
  rmSync(root, { recursive: true, force: true })
})
beforeEach(() => {
  for (const name of ['versions', 'binaries']) {
    rmSync(join(root, name), { recursive: true, force: true })
    mkdirSync(join(root, name))
  }
  symlinkSync(dirname(programs.etcd), join(root, 'binaries', programs.version))
})

/** Returns the path of a binary for a version on the host. */
const there = (program = '', version = programs.version) => join(root, 'versions', version, program)
/** Returns the temporary path of a binary while a run is uploading it. */
const half = (run: string, program: string) => join(`${there()}.quorate-${run}-h1`, program)
const stage = (version = programs.version, acting = {}) => lab.act('etcd.binary.stage', { version }, acting)
const digest = (file: string) => createHash('sha256').update(readFileSync(file)).digest('hex')
const refused = (message: RegExp) => ({
  details: [{ kind: 'refused' }],
  message: expect.stringMatching(message),
})

test('the programs are uploaded once', async () => {
  const etcd = digest(programs.etcd)
  expect(await stage()).toMatchObject({ uploadedTo: ['h1'], sha256: { etcd } })
  expect([digest(there('etcd')), statSync(there('etcd')).mode & 0o777]).toEqual([etcd, 0o755])
  expect(await stage()).toMatchObject({ uploadedTo: [], sha256: { etcd } })
})

test('a different program on the host is not replaced, and both digests are reported', async () => {
  mkdirSync(there())
  copyFileSync(programs.etcdctl, there('etcd'))
  const [its, ours] = [digest(there('etcd')), digest(programs.etcd)]
  await expect(stage()).rejects.toMatchObject(
    refused(
      new RegExp(
        `etcd on h1 does not match the one in .*SHA-256 on the host: ${its}; on the worker: ${ours}`,
      ),
    ),
  )
  expect(digest(there('etcd'))).toBe(its)
})

test('an incomplete program on the host is refused', async () => {
  mkdirSync(there())
  copyFileSync(programs.etcd, there('etcd'))
  truncateSync(there('etcd'), 1_000_000)
  await expect(stage()).rejects.toMatchObject(refused(/etcd on h1 does not match the one in/))
  rmSync(join(root, 'binaries'), { recursive: true })
  await expect(stage()).rejects.toMatchObject(refused(/etcd on h1 fails to run/))
})

test('a program that reports another version is never put in place', async () => {
  symlinkSync(dirname(programs.etcd), join(root, 'binaries', '3.7.99'))
  await expect(stage('3.7.99')).rejects.toMatchObject(
    refused(new RegExp(`reports version ${programs.version.replaceAll('.', '\\.')}, not 3\\.7\\.99`)),
  )
  expect(existsSync(there('', '3.7.99'))).toBe(false)
})

test('the files of an interrupted upload are ignored, and the next run uploads everything', async () => {
  const stopping = new AbortController()
  const stopped = async () => {
    await until('half an upload', () => existsSync(half('first', 'etcd.part')), 20_000, 1)
    stopping.abort(new Error('the worker stops'))
  }
  const staging = stage(programs.version, { run: 'first', signal: stopping.signal })
  await expect(Promise.all([staging, stopped()])).rejects.toThrow('the worker stops')
  expect(existsSync(there())).toBe(false)

  expect(await stage(programs.version, { run: 'second' })).toMatchObject({ uploadedTo: ['h1'] })
  expect(digest(there('etcd'))).toBe(digest(programs.etcd))
})

test('a retry of the same run replaces incomplete files', async () => {
  mkdirSync(dirname(half('third', 'etcd')))
  writeFileSync(half('third', 'etcd.part'), readFileSync(programs.etcd).subarray(0, 1_000_000))
  writeFileSync(half('third', 'etcdctl'), 'half')
  expect(await stage(programs.version, { run: 'third' })).toMatchObject({ uploadedTo: ['h1'] })
  expect([digest(there('etcd')), digest(there('etcdctl'))]).toEqual([
    digest(programs.etcd),
    digest(programs.etcdctl),
  ])
})
