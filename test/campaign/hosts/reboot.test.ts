import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import files from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals'
import type { HostsLab } from '../../../lab/hosts/handle.ts'
import { startHostsLab } from '../../../lab/hosts/lab.ts'
import { type Acting, actingOn } from '../../hosts/acting.ts'
import { describeOnHosts, shell } from '../../hosts/world.ts'
import { actionRunner } from '../../support/lab-actions.ts'
import { eventually, until } from '../../support/until.ts'

/** In these tests the reboot command does nothing, and the test plays each stage of the shutdown itself. */
describeOnHosts('a host that is slow to shut down', () => {
  let lab: HostsLab
  let acting: Acting
  let root: string

  beforeAll(async () => {
    root = mkdtempSync(join(tmpdir(), 'quorate-reboot-'))
    lab = await startHostsLab({ directory: join(root, 'lab'), members: 1, spares: 0 })
    acting = actingOn(lab.inventory)
  })

  afterAll(async () => {
    await acting?.environment.close()
    await lab?.stop()
    rmSync(root, { recursive: true, force: true })
  })

  const sh = (script: string) => shell(lab, 'h1', script)
  const bootId = () => sh('cat /proc/sys/kernel/random/boot_id')
  const unmount = 'touch /run/nologin; mount -t tmpfs none /var/lib/quorate'

  /** Starts an attempt. The guard refuses a repeated one, unless it skips the checks that precede a reboot. */
  function attempt(step: string, isRepeated: boolean) {
    const stop = new AbortController()
    let beats = 0
    const onProgress = (progress: unknown) => progress && beats++
    const input = { host: 'h1', run: ['true'], alone: !isRepeated }
    const as = { step, isRepeated, onProgress, signal: stop.signal }
    const ended = actionRunner(acting.environment)('host.reboot', input, as).catch((error: unknown) => error)
    /** Waits until the attempt ends or sends four more heartbeats, which span at least one poll of the host. */
    const polled = (from = beats) => Promise.race([ended, until('a poll', () => beats >= from + 4)])
    return { ended, polled, stop: () => stop.abort() }
  }

  test.each([
    ['the work directory is unmounted', false, unmount],
    ['the worker dies', true, 'true'],
    ['the worker dies and the work directory is unmounted', true, unmount],
  ])('is awaited although %s', async (step, dies, stage) => {
    await acting.act('service.start', { host: 'h1' })
    const old = await bootId()
    let current = attempt(step, false)
    await current.polled()
    if (dies) {
      current.stop()
      await current.ended
    }
    await sh(stage)
    if (dies) current = attempt(step, true)
    await current.polled()
    await sh('systemd-run --no-block systemctl reboot')
    expect(await current.ended).toEqual({ bootId: expect.not.stringContaining(old) })
    expect(await current.ended).toEqual({ bootId: await bootId() })
  })

  test('is not rebooted while a container with the boot ID of the worker may be running it', async () => {
    const file = '/proc/sys/kernel/random/boot_id'
    await sh(`echo ${readFileSync(file, 'utf8').trim()} >/run/worker-boot-id`)
    // systemd-nspawn has mounted a deleted file there, which cannot be mounted over.
    const container = `umount ${file}; mount --bind /run/worker-boot-id ${file} && touch /run/worker-ready && sleep 600`
    await sh(`systemd-run --unit worker unshare --mount sh -c '${container}'`)
    await eventually(() => sh('test -e /run/worker-ready'))
    await acting.act('service.start', { host: 'h1' })
    const reboot = () =>
      acting.act('host.reboot', { host: 'h1', run: ['sh', '-c', 'touch /run/asked; false'], alone: true })
    // The test cannot move into that container, so the PID namespace that it reads for itself is a mock.
    const inside = await sh('readlink /proc/self/ns/pid')
    const namespace = jest.spyOn(files, 'readlink').mockResolvedValue(inside)
    await expect(reboot()).rejects.toThrow("the worker's own machine")
    namespace.mockRejectedValue(new Error('EACCES'))
    await expect(reboot()).rejects.toThrow("the worker's own machine")
    expect(await sh('ls /run')).not.toContain('asked')

    // The pods of a lab host see the same boot ID, although the worker is outside.
    namespace.mockRestore()
    await expect(reboot()).rejects.toMatchObject({ message: expect.not.stringContaining('own machine') })
    expect(await sh('ls /run')).toContain('asked')
    await sh('systemctl stop worker')
  })
})
