import { execFileSync, spawnSync } from 'node:child_process'
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, describe, expect, test } from '@jest/globals'
import { readDiskUsage } from './facts.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { readDataDirectories, hasData } from './data-directories.ts'
import { moveWords, setAsideWords, suffixOf } from './names.ts'
import { canCreateLog, findScratch, findStaging } from './places.ts'
import { activateScript, deactivateScript, putBackScript, setAsideScript } from './scripts.ts'
import { shellScript } from '../../../common/shell-script.ts'

const root = mkdtempSync(join(tmpdir(), 'quorate-places-'))
afterAll(() => rmSync(root, { recursive: true }))

const run = { key: 'run' }
const sh = (argv: readonly string[], env = process.env) => {
  const { status, stdout, stderr } = spawnSync('sh', argv, { encoding: 'utf8', env })
  return { code: status, stdout, stderr }
}
const host = {
  name: 'h1',
  exec: async ({ argv }: { argv: readonly string[] }) => sh(argv.slice(1)),
} as unknown as RemoteHost

// To simulate a power loss, this mv kills the script and the calling subshell just before rename number CRASH.
const mv = execFileSync('sh', ['-c', 'command -v mv'], { encoding: 'utf8' }).trim()
const crashing = `#!/bin/sh\necho >>"$COUNT"\n[ "$(wc -l <"$COUNT")" -ne "$CRASH" ] || kill -9 "$SCRIPT" "$PPID" $$\nexec ${mv} "$@"\n`
writeFileSync(join(root, 'mv'), crashing, { mode: 0o755 })

/** Returns true if the script ran to completion. */
function perform(script: string, words: readonly string[], crashAt = 0): boolean {
  const COUNT = join(root, 'count')
  rmSync(COUNT, { force: true })
  const env = { PATH: `${root}:${process.env['PATH']}`, COUNT, CRASH: String(crashAt) }
  const { code, stderr } = sh(['-c', `export SCRIPT=$$\n${script}`, 'dir', ...words], env)
  if (code !== null && code !== 0) throw new Error(stderr)
  return code === 0
}

type Kind = 'plain' | 'link' | 'disk'

function makePlace(data: Kind, log?: Kind) {
  const home = mkdtempSync(join(root, 'host '))
  const make = (name: string, kind: Kind): string => {
    const path = join(home, name)
    mkdirSync(kind === 'link' ? `${path}-target` : join(path, kind === 'disk' ? 'lost+found' : ''), {
      recursive: true,
    })
    if (kind === 'link') symlinkSync(`${path}-target`, path)
    return path
  }
  const place = { dataDir: make('data', data), ...(log && { walDir: make('wal', log) }) }
  return { place, note: join(home, 'note') }
}

const files = (data: string, log = join(data, 'member/wal')) => [
  join(data, 'member/snap/db'),
  join(data, 'notes'),
  join(log, '1.wal'),
  join(log, '2.wal'),
]

function fill(text: string, data: string, log?: string): void {
  for (const file of files(data, log)) {
    mkdirSync(dirname(file), { recursive: true })
    writeFileSync(file, text)
  }
}

const textsIn = (data: string, log?: string) =>
  new Set(files(data, log).map((file) => readFileSync(file, 'utf8')))

describe.each<[Kind, Kind | undefined]>([
  ['plain', undefined],
  ['link', undefined],
  ['plain', 'plain'],
  ['disk', 'link'],
  ['plain', 'disk'],
])('data directory: %s, log: %s', (data, log) => {
  /** Runs a case once for each rename at which its script can crash, and once without a crash. */
  const atEachRename = async (check: (crashAt: number) => Promise<boolean>) => {
    for (let crashAt = 1; !(await check(crashAt)); crashAt++);
  }

  test.each(['continued', 'taken back'])('setting aside is %s after a crash', (how) =>
    atEachRename(async (crashAt) => {
      const { place } = makePlace(data, log)
      fill('old', place.dataDir, place.walDir)
      const ended = perform(setAsideScript, setAsideWords(place, run, ''), crashAt)
      if (how === 'continued' && !ended) perform(setAsideScript, setAsideWords(place, run, ''))
      const found = await readDataDirectories(host, place)
      if (how === 'continued') expect([hasData(found, 'h1').is, found.aside.length]).toEqual(['no', 1])
      for (const { path } of found.aside)
        perform(putBackScript, moveWords(place, suffixOf(place.dataDir, path)))
      expect(textsIn(place.dataDir, place.walDir)).toEqual(new Set(['old']))
      expect(await readDataDirectories(host, place)).toEqual({
        inPlace: { path: place.dataDir, log: expect.any(String), open: 'no', empty: false },
        aside: [],
      })
      return ended
    }),
  )

  test.each(['continued', 'taken back'])('an activation is %s after a crash', (how) =>
    atEachRename(async (crashAt) => {
      const { place, note } = makePlace(data, log)
      const staging = await findStaging(host, place, run)
      fill('new', staging.data, staging.log || undefined)
      const words = moveWords(place, '.quorate-run', note)
      const ended = perform(activateScript, words, crashAt)
      if (how === 'continued') {
        perform(activateScript, words)
        expect(textsIn(place.dataDir, place.walDir)).toEqual(new Set(['new']))
        expect((await readDataDirectories(host, place)).aside).toEqual([])
      }
      perform(deactivateScript, words)
      expect(textsIn(staging.data, staging.log || undefined)).toEqual(new Set(['new']))
      expect(hasData(await readDataDirectories(host, place), 'h1').is).toBe('no')
      return ended
    }),
  )
})

test('a copy that a released version made beside a link is put in place', async () => {
  const { place, note } = makePlace('link')
  fill('new', `${place.dataDir}.quorate-run`)
  perform(activateScript, moveWords(place, '.quorate-run', note))
  expect(textsIn(`${place.dataDir}-target`)).toEqual(new Set(['new']))
  expect((await readDataDirectories(host, place)).aside).toEqual([])
})

test('a copy never replaces data', async () => {
  const { place, note } = makePlace('disk')
  fill('old', place.dataDir)
  fill('new', (await findStaging(host, place, run)).data)
  expect(() => perform(activateScript, moveWords(place, '.quorate-run', note))).toThrow(/is not empty/)
  perform(deactivateScript, moveWords(place, '.quorate-run', note))
  expect(textsIn(place.dataDir)).toEqual(new Set(['old']))
})

test('copies and lost+found in a data directory are no data, and a temporary directory is no copy', async () => {
  const { place } = makePlace('disk')
  fill('x'.repeat(100_000), join(place.dataDir, '.quorate-old-20250101T000000Z'))
  fill('x', await findScratch(host, place, 'try', run))
  const found = await readDataDirectories(host, place)
  expect([hasData(found, 'h1').is, found.aside.length, await readDiskUsage(host, place.dataDir)]).toEqual([
    'no',
    1,
    0,
  ])
  perform(`${shellScript('etcd/access/host/prepare-function.sh')}prepare_directory "$1" ""`, [place.dataDir])
  expect(readdirSync(place.dataDir)).toContain('lost+found')
})

test('it is unknown whether a link to nothing has data', async () => {
  const { place } = makePlace('link')
  rmSync(`${place.dataDir}-target`, { recursive: true })
  expect(hasData(await readDataDirectories(host, place), 'h1')).toEqual({
    is: 'unknown',
    why: expect.stringContaining('Check that its disk is mounted'),
  })
})

test.each<[Kind, string]>([
  ['plain', 'yes'],
  ['link', 'no'],
])('can etcd create its log in a %s directory: %s', async (kind, is) => {
  expect((await canCreateLog(host, makePlace('plain', kind).place)).is).toBe(is)
})
