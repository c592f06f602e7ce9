import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from '@jest/globals'
import { shellScript } from '../../../common/shell-script.ts'

const script = `${shellScript('etcd/access/temporary/added-log-function.sh')}\nadded_log "$@"`

const frame = (fill: number) => Buffer.concat([Buffer.of(16, 0, 0, 0, 0, 0, 0, 0), Buffer.alloc(16, fill)])
const [old, added, torn, unused] = [frame(1), frame(2), frame(3).fill(0, 16), Buffer.alloc(64)]

test.each<[string, readonly Buffer[], readonly (readonly Buffer[])[], readonly Buffer[]]>([
  ['unused space', [old, unused], [[old, added, unused]], [added, unused]],
  ['no unused space', [old], [[old, added]], [added]],
  ['a torn frame of the same length', [old, torn, unused], [[old, added]], [added]],
  [
    'a segment that fills up',
    [old, unused],
    [
      [old, added],
      [added, unused],
    ],
    [added, added, unused],
  ],
])('finds what was added to a WAL with %s', (_what, source, segments, expected) => {
  const root = mkdtempSync(join(tmpdir(), 'quorate-log-'))
  const write = (name: string, files: readonly (readonly Buffer[])[]) => {
    mkdirSync(join(root, name))
    for (const [at, parts] of [[old], ...files].entries())
      writeFileSync(join(root, name, `${at}.wal`), Buffer.concat(parts))
    return join(root, name)
  }
  try {
    const printed = execFileSync('sh', [
      '-c',
      script,
      'test',
      write('log', segments),
      write('source', [source]),
    ])
    expect(printed).toEqual(Buffer.concat(expected))
  } finally {
    rmSync(root, { recursive: true })
  }
})
