import { execFile } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { sshLine } from '../../../activities/etcd/diagnosis/report/ssh-line.ts'
import { loadInventory } from '../../../worker/inventory/inventory.ts'
import { editInventory } from '../../hosts/bare.ts'
import { describeOnHosts, type HostsWorld, shell, startHostsWorld } from '../../hosts/world.ts'
import { quorate } from '../../support/command.ts'
import { untilSound } from '../../support/membership.ts'
import { harmOfKills, noHarm } from './kills.ts'

describeOnHosts('a lab at a company', () => {
  let world: HostsWorld
  const at = (host: string): string => world.lab.host(host).address
  const here = (...[program = '', ...words]: readonly string[]) => promisify(execFile)(program, words)

  beforeAll(async () => {
    world = await startHostsWorld({ company: true, spares: 1 })
  })
  afterAll(() => world?.close())

  test('drops all from this machine but SSH to the bastion, and SSH between hosts', async () => {
    const knock = 'timeout 3 bash -c "exec 3<>/dev/tcp/$0/$1"; echo $?'
    const tried = [
      ['worker', 'gate', 22, 'open'],
      ['worker', 'gate', 80, 'dropped'],
      ['worker', 'h1', 22, 'dropped'],
      ['worker', 'h1', 2379, 'dropped'],
      ['worker', 'h1', 2380, 'dropped'],
      ['gate', 'h1', 22, 'open'],
      ['h1', 'h4', 22, 'dropped'],
      ['h1', 'gate', 22, 'dropped'],
      ['h1', 'h2', 2380, 'open'],
    ] as const
    const seen = tried.map(async ([from, to, port]) => {
      const argv = ['sh', '-c', knock, at(to), `${port}`]
      const { stdout } = await (from === 'worker' ? here(...argv) : world.lab.run(from, argv))
      return [from, to, port, { 0: 'open', 124: 'dropped' }[Number(stdout)]]
    })
    expect(await Promise.all(seen)).toEqual(tried)
  })

  test('has only certificates, a login that prints and a disk for etcd, also after a reboot', async () => {
    await world.lab.kill('h4')
    await world.lab.boot('h4')
    const script =
      'id -un; wc -c </home/ops/.ssh/authorized_keys; stat -c %d /var/lib /var/lib/etcd | uniq | wc -l'
    const { stdout, stderr } = await here(
      'sh',
      '-c',
      sshLine(await loadInventory(world.lab.inventory), 'h4', script),
    )
    expect(stdout).toBe('Welcome to h4.\nroot\n0\n2\n')
    expect(stderr).toMatch(/staff of the company.*Your commands are logged/s)
    expect(readFileSync(join(world.lab.directory, 'ssh/known_hosts'), 'utf8')).toMatch(
      /^@cert-authority .*\n$/,
    )
  })

  test('is discovered from one address', async () => {
    const file = join(world.directory, 'found.yaml')
    const flags = ['--ssh-config', world.lab.sshConfig ?? '', '--inventory', file, '--yes']
    expect(await quorate(['inventory', 'discover', at('h1'), ...flags])).toMatchObject({
      code: 0,
      out: expect.stringMatching(/transport: openssh[^]*was written\. Next:/),
    })
    expect(await quorate(['inventory', 'check', '--inventory', file])).toMatchObject({
      code: 0,
      out: expect.stringMatching(/etcd-1, etcd-2, etcd-3 are reached through SSH/),
    })
  })

  test('a member moves although the worker is killed at every step, and the hosts wait for each other once', async () => {
    // sudo requires a password on the members' hosts but not on the new host, so a direct copy is attempted.
    const password = 'canary-for-sudo-4711'
    const rules = 'Defaults requiretty\nops ALL=(ALL) ALL\n'
    writeFileSync(join(world.lab.directory, 'sudo'), password, { mode: 0o600 })
    for (const host of ['h1', 'h2', 'h3']) {
      await world.lab.run(host, ['chpasswd'], { stdin: `ops:${password}\n` })
      await world.lab.writeFile(host, '/etc/sudoers.d/ops', rules)
      editInventory(
        world,
        ({ hosts }) => void (hosts[host] = { ...hosts[host], ssh: { sudoPassword: 'file:sudo' } }),
      )
    }
    const inputs = { member: 'etcd-1', to: 'h4', stable: '1s' }
    expect(await harmOfKills(world, 'etcd-migrate-node', inputs)).toEqual(noHarm)
    await untilSound(world, 3)
    const tries = await shell(world.lab, 'h1', 'cat /var/lib/quorate/jobs/*send-*/*/err')
    expect(tries.match(/cannot log in/g)).toHaveLength(1)
    // This directory contains the audit log, Temporal's database and the logs.
    const search = ['-rlF', password, world.directory, '--exclude-dir=lab']
    await expect(here('grep', ...search)).rejects.toMatchObject({ code: 1, stdout: '' })
  })
})
