import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, test } from '@jest/globals'
import { abilitiesArgv, hashesArgv, hashesInput, hashFor, type HashName, parseHashes } from './copy-hashes.ts'
import { blockBytes, type ManifestEntry } from './copy-manifest.ts'

const root = mkdtempSync(join(tmpdir(), 'quorate-hashes-'))
afterAll(() => rmSync(root, { recursive: true }))
writeFileSync(join(root, 'python3'), '#!/bin/sh\nexit 127\n', { mode: 0o755 })

const zeros = Buffer.alloc(blockBytes)
const nearlyZeros = Buffer.alloc(blockBytes).fill(1, blockBytes - 1)
/** Two processes hash alternate blocks, so each one sees zeros both before and after other content. */
const blocksByFile = Object.entries({
  log: [zeros, zeros, nearlyZeros, nearlyZeros, zeros, zeros, Buffer.alloc(1000)],
  small: [Buffer.from('small')],
  empty: [],
})

const files = blocksByFile.map(([path, blocks]): ManifestEntry => {
  const content = Buffer.concat(blocks)
  writeFileSync(join(root, path), content)
  return { kind: 'file', path, sizeBytes: content.length, mode: 0, owner: '', hashes: [] }
})

const run = ([program = '', ...args]: readonly string[], input = '', PATH = process.env['PATH']): string =>
  execFileSync(program, args, { input, encoding: 'utf8', env: { PATH } })

/** Not every system has a program for BLAKE2. */
const names = new Set<HashName>(['sha256', hashFor([run(abilitiesArgv).replace('sha256', '')])])

describe.each([...names])('%s', (name) => {
  test.each([
    ['the programs of this machine', process.env['PATH']],
    ['no Python', `${root}:${process.env['PATH']}`],
  ])('a host with %s gives each block the same hash as Node', (_programs, path) => {
    const printed = run(hashesArgv(root, name, mkdtempSync(join(root, 'kept-'))), hashesInput(files), path)
    const hashOf = (block: Buffer): string => createHash(name).update(block).digest('hex')
    expect([...parseHashes(printed, files, root)]).toEqual(
      blocksByFile.map(([file, blocks]) => [file, blocks.map(hashOf)]),
    )
  })
})
