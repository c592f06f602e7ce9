import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { describeOnHosts } from '../hosts/world.ts'
import { quorateProcess } from '../support/cli-process.ts'
import { type LabActions, startLabActions } from '../support/lab-actions.ts'
import { until } from '../support/until.ts'

// The operator's laptop loses power during a `--local` run. Its disk is an image, and a copy of the mounted image has
// only what was flushed. Mounting needs root, like the hosts lab.

const runbook = `runbook: 1
name: move-and-ask
title: Move a member, then ask
inputs:
  cluster: { type: cluster, description: The cluster }
steps:
  - call: etcd-migrate-node
    with: { member: etcd-1, to: h4, stable: 1s }
  - approve: { message: Is the power back? }
`

describeOnHosts('the machine of a local run loses power', () => {
  const root = mkdtempSync(join(tmpdir(), 'quorate-laptop-'))
  const [image, disk] = [join(root, 'image'), join(root, 'disk')]
  const inventory = join(disk, 'inventory.yaml')
  const laptop = {
    QUORATE_HOME: join(disk, 'home'),
    QUORATE_INVENTORY: inventory,
    QUORATE_RUNBOOKS: join(root, 'runbooks'),
    QUORATE_BY: 'ada',
  }
  const system = (program: string, ...words: string[]) => execFileSync(program, words, { stdio: 'pipe' })
  let at: LabActions

  beforeAll(async () => {
    at = await startLabActions({})
    for (const directory of [disk, laptop.QUORATE_RUNBOOKS]) mkdirSync(directory)
    writeFileSync(join(laptop.QUORATE_RUNBOOKS, 'move-and-ask.yaml'), runbook)
    system('mkfs.ext4', '-q', image, '256M')
    // No periodic commit may hide a missing flush.
    system('mount', '-o', 'loop,commit=3600,noauto_da_alloc', image, disk)
    cpSync(at.lab.inventory, inventory)
    system('sync', '-f', disk)
  })
  afterAll(async () => {
    await at?.close()
    system('umount', '--lazy', disk)
    rmSync(root, { recursive: true })
  })

  test('the inventory, the audit log and the waiting run survive', async () => {
    const command = [
      resolve(__dirname, '../../cli/bootstrap.mjs'),
      'run',
      'move-and-ask',
      '--local',
      '--cluster',
      'demo',
      '--wait',
    ]
    const child = spawn(process.execPath, command, { env: { ...process.env, ...laptop } })
    const exited = once(child, 'exit')
    let printed = ''
    child.stdout.on('data', (chunk) => (printed += chunk))
    await until(
      'the question',
      () => printed.includes('Is the power back?') || child.exitCode !== null,
      300_000,
    )
    system('cp', '--sparse=always', image, `${image}.cut`)
    const moved = readFileSync(inventory, 'utf8')
    child.kill('SIGINT')
    await exited
    system('umount', '--lazy', disk)
    system('mount', '-o', 'loop', `${image}.cut`, disk)

    expect(moved).toMatch(/etcd-1: h4/)
    expect(readFileSync(inventory, 'utf8')).toBe(moved)
    expect(await quorateProcess(['approve', '--local'], laptop)).toMatchObject({ code: 0 })
    const { out } = await quorateProcess(['runs', '--local', '--json'], laptop)
    expect(JSON.stringify(JSON.parse(out))).toMatch(/"move-and-ask".*"done"/)
    expect(await quorateProcess(['audit', 'verify', '--local'], laptop)).toMatchObject({ code: 0 })
  })
})
