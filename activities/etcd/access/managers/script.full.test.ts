import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from '@jest/globals'
import { script } from './script.ts'

// This `sync` only reports its call, because the real one would wait for every disk of the machine.
const spies = mkdtempSync(join(tmpdir(), 'quorate-script-'))
writeFileSync(join(spies, 'sync'), '#!/bin/sh\necho "sync with $# arguments"\n', { mode: 0o755 })
afterAll(() => rmSync(spies, { recursive: true }))

test.each([
  ['disable', 0, "it's done\nsync with 0 arguments\n"],
  ['enable', 0, "it's done\nsync with 0 arguments\n"],
  ['disable', 7, "it's done\n"],
] as const)('%s that exits with %i is flushed only if it succeeded', (to, status, stdout) => {
  const own = ['sh', '-c', `echo "$1"; exit ${status}`, 'own', "it's done"]
  const commands = { start: own, stop: own, status: own, enable: own, disable: own }
  const [program = '', ...words] = script({ manager: 'script', ...commands })[to]
  const env = { PATH: `${spies}:${process.env['PATH']}` }
  expect(spawnSync(program, words, { env, encoding: 'utf8' })).toMatchObject({ status, stdout })
})
