import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { parseDocument } from 'yaml'
import { quorateProcess } from '../support/cli-process.ts'
import { startWorld, type World } from '../support/world.ts'

/** Tests file changes, custom actions and custom cluster kinds end to end, from the CLI to the hosts. */

const own = mkdtempSync(join(tmpdir(), 'quorate-own-'))

const writeFile = `runbook: 1
name: write-file
title: Write a file
inputs:
  cluster: { type: cluster }
  host: { type: host }
  path: { type: string }
  keep: { type: boolean, default: true }
with:
  host: \${{ inputs.host }}
  path: \${{ inputs.path }}
steps:
  - id: write
    uses: file.write
    with:
      content: |
        servers:
          - \${{ inputs.host }}
    undo: file.restore
  - assert: [{ that: inputs.keep, else: go back }]
    onFailure: rollback
outputs:
  changed: \${{ steps.write.changed }}
`

/** A fake systemctl, because the lab hosts have no systemd. */
const systemctl = `#!/bin/sh
if [ "$1" = show ]; then echo active; else echo "$*" >>"$HOME/restarts"; fi
`

let world: World
beforeAll(async () => {
  writeFileSync(join(own, 'write-file.yaml'), writeFile)
  const settings = { QUORATE_ACTIONS: own, QUORATE_RUNBOOKS: own, QUORATE_HEARTBEAT_TIMEOUT: '20s' }
  world = await startWorld({ members: 1, spares: 2, settings })
  // The worker is already running.
  await quorateProcess(['new', 'kind', 'my-app', '--out', own], {})
  const inventory = parseDocument(readFileSync(world.lab.inventory, 'utf8'))
  inventory.setIn(['clusters', 'app'], { kind: 'my-app', members: { a1: 'h1', a2: 'h2', a3: 'h3' } })
  writeFileSync(world.lab.inventory, inventory.toString())
  for (const { layout } of world.lab.hosts)
    writeFileSync(join(layout.bin, 'systemctl'), systemctl, { mode: 0o755 })
})
afterAll(async () => {
  await world?.close()
  rmSync(own, { recursive: true })
})

const quorate = (...words: readonly string[]) => quorateProcess(words, world.environment)

test('a file is planned with its difference, rolled back, and written once', async () => {
  const path = join(world.directory, 'servers.yaml')
  writeFileSync(path, 'servers:\n  - old\n')
  chmodSync(path, 0o644)
  const inputs = ['write-file', '-c', 'demo', '-i', 'host=h1', '-i', `path=${path}`]
  expect((await quorate('plan', ...inputs)).out).toMatch(/ {3}servers:\n +- {3}- old\n +\+ {3}- h1\n/)
  expect((await quorate('run', ...inputs, '-i', 'keep=false')).out).toMatch(/rolled back/i)
  expect(readFileSync(path, 'utf8')).toBe('servers:\n  - old\n')
  expect((await quorate('run', ...inputs)).out).toMatch(/changed:? +(true|yes)/)
  expect((await quorate('run', ...inputs)).out).toMatch(/changed:? +(false|no)/)
  expect(readFileSync(path, 'utf8')).toBe('servers:\n  - h1\n')
})

test('the kind that `quorate new` writes is checked, and follows edits', async () => {
  expect(await quorate('inventory', 'check', 'app')).toMatchObject({ code: 0 })
  const without = await quorateProcess(['inventory', 'check', 'app'], {
    ...world.environment,
    QUORATE_ACTIONS: '',
  })
  expect(without).toMatchObject({ code: 1, out: expect.stringContaining('nothing was checked') })

  const restart = () => quorate('run', 'my-app-rolling-restart', '-c', 'app', '-i', 'soak=0s')
  const file = join(own, 'myapp.restart.yaml')
  const edit = (from: string, to: string) => writeFileSync(file, readFileSync(file, 'utf8').replace(from, to))
  expect(await restart()).toMatchObject({ code: 0 })
  edit('[systemctl, restart', '[systemctl, reload')
  expect(await restart()).toMatchObject({ code: 0 })
  edit('effect: disrupt', 'effect: disrupts')
  expect(await restart()).toMatchObject({ code: 2, err: expect.stringContaining('myapp.restart.yaml') })
  for (const { layout } of world.lab.hosts)
    expect(readFileSync(join(layout.home, 'restarts'), 'utf8')).toBe(
      'restart my-app.service\nreload my-app.service\n',
    )
})
