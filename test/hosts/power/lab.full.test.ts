import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { controlGroup } from '../../../lab/hosts/cgroups.ts'
import type { HostsLab } from '../../../lab/hosts/handle.ts'
import { startHostsLab } from '../../../lab/hosts/lab.ts'
import { labNames } from '../../../lab/hosts/names.ts'
import { eventually, until } from '../../support/until.ts'
import { describeOnHosts, shell } from '../world.ts'

describeOnHosts('a power cut in the hosts lab', () => {
  let directory = ''
  let lab: HostsLab
  let cuts = 0
  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'quorate-power-'))
    // A corporate host has a separate disk for etcd.
    const options = { members: 1, spares: 0, start: false, tls: false, company: true }
    lab = await startHostsLab({ ...options, directory: join(directory, 'lab') })
  })
  afterAll(async () => {
    await lab?.stop()
    rmSync(directory, { recursive: true, force: true })
  })

  const disks = ['/etc', '/usr/local', '/home/ops', '/var/lib', '/var/lib/etcd']
  const memory = ['/run', '/tmp']
  const inEach = (places: readonly string[], script: string) =>
    shell(lab, 'h1', `set -e; for place in ${places.join(' ')}; do cd $place; ${script}; done`)
  const each = (places: readonly string[], text: string) =>
    places.map((place) => `${place} ${text}`).join('\n')
  async function cutAndBoot(): Promise<void> {
    await lab.kill('h1')
    await lab.boot('h1')
  }

  /**
   * Repeats `cut` in new directories until it returns `lost` for every disk. The kernel writes data back unasked when
   * the machine has many dirty pages, so a single cut may lose less. An assertion inside `cut` must hold every time.
   * Source: Linux, Documentation/admin-guide/sysctl/vm.rst, `dirty_background_ratio`.
   */
  async function untilCutLeaves(lost: string, cut: (name: string) => Promise<string>): Promise<void> {
    let left = ''
    await until(
      () => `a cut that leaves "${lost}" on every disk. The last one left:\n${left}`,
      async () => (left = await cut(`cut-${++cuts}`)) === each(disks, lost),
    )
  }

  test('keeps what was flushed, and loses other files, contents, renames and removals', async () => {
    await untilCutLeaves('changed:old flushed:old removed:old renamed:old', async (name) => {
      await inEach(
        [...disks, ...memory],
        `mkdir ${name}; for f in flushed changed renamed removed; do echo old >${name}/$f; done`,
      )
      await inEach([...disks, ...memory], `sync ${name}/* ${name} .`)
      await inEach(
        disks,
        `cd ${name}; echo new 1<>changed; mv renamed other; rm removed; echo new >unflushed`,
      )
      await cutAndBoot()
      expect(await inEach(disks, `echo $place $(cat ${name}/flushed)`)).toBe(each(disks, 'old'))
      expect(await inEach(memory, `[ -e ${name} ] || echo $place gone`)).toBe(each(memory, 'gone'))
      return inEach(disks, `cd ${name}; echo $place $(grep -r . | sort)`)
    })
  })

  test('leaves a file empty if only its directory was flushed', async () => {
    await untilCutLeaves('0', async (name) => {
      await inEach(disks, `mkdir ${name}; echo old >${name}/file; sync ${name}/file ${name} .`)
      await inEach(disks, `cd ${name}; echo new >next; mv next file; sync .`)
      await cutAndBoot()
      expect(await inEach(disks, `cd ${name}; echo $place $(ls) $(grep -c old file)`)).toBe(
        each(disks, 'file 0'),
      )
      return inEach(disks, `echo $place $(wc -c <${name}/file)`)
    })
  })

  test('keeps everything that a process had reported as flushed, also if the lab started it', async () => {
    const count = 'n=0; while n=$((n + 1)); do echo $n >>/var/lib/count; sync /var/lib/count; echo $n; done'
    const counting = lab.run('h1', ['sh', '-c', count])
    await eventually(() => shell(lab, 'h1', 'grep -x 3 /var/lib/count'))
    await cutAndBoot()
    const reported = (await counting).stdout.trim().split('\n')
    expect((await lab.readFile('h1', '/var/lib/count')).split('\n').slice(0, reported.length)).toEqual(
      reported,
    )
  })

  test('keeps what was written before `flush` or a reboot', async () => {
    await inEach(disks, 'echo kept >c')
    await lab.flush('h1')
    await cutAndBoot()
    await inEach(disks, 'echo kept >d')
    const { processes } = controlGroup(`${labNames(lab.number).group}/h1`)
    const before = processes()
    // A command that runs while the host shuts down would be suspended with it.
    await shell(lab, 'h1', 'systemd-run --on-active=0.2 --timer-property=AccuracySec=1ms systemctl reboot')
    await until('the host to shut down', () => !processes().some((pid) => before.includes(pid)))
    await eventually(() => shell(lab, 'h1', 'systemctl is-active ssh.service'))
    await cutAndBoot()
    expect(await inEach(disks, 'echo $place $(cat c d)')).toBe(each(disks, 'kept kept'))
  })
})
