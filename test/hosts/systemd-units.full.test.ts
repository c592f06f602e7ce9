import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { catalogue } from '../../activities/catalogue.ts'
import { executeAction } from '../../activities/engine/execute/execute.ts'
import type { Values } from '../../dsl/util/json.ts'
import type { HostsLab } from '../../lab/hosts/handle.ts'
import { startHostsLab } from '../../lab/hosts/lab.ts'
import { campaignTest, sampled } from '../support/breadth.ts'
import { type Acting, actingOn } from './acting.ts'
import { describeOnHosts, shell } from './world.ts'

describeOnHosts('the actions for a systemd unit', () => {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-units-'))
  let lab: HostsLab
  let acting: Acting
  let steps = 0
  const on = (script: string) => shell(lab, 'h4', script)
  const show = (unit: string, property: string) => on(`systemctl show --value --property=${property} ${unit}`)
  const install = (unit: string, ...lines: readonly string[]) =>
    lab.writeFile('h4', `/etc/systemd/system/${unit}.service`, `[Service]\n${lines.join('\n')}\n`)
  const idle = 'ExecStart=/bin/sleep infinity'

  /** Runs an action on h4 as a new step, or as a later attempt at the last one. */
  function act(verb: string, unit: string, more: Values = {}, attempt = 1) {
    const action = catalogue.get(`systemd.${verb}`)
    if (!action) throw new Error(`There is no action systemd.${verb}.`)
    const step = `step-${attempt === 1 ? ++steps : steps}`
    const run = { id: 'run', key: 'run', runbook: 'test', hash: '', cluster: 'demo' }
    const request = { run, step, with: { host: 'h4', unit, ...more }, undo: false }
    const { signal } = new AbortController()
    return executeAction(action, request, acting.environment, {
      id: step,
      number: attempt,
      signal,
      heartbeat() {},
    })
  }

  beforeAll(async () => {
    lab = await startHostsLab({ directory: join(directory, 'lab'), members: 3, spares: 1, tls: false })
    acting = actingOn(lab.inventory)
  })
  afterAll(async () => {
    await acting?.environment.close()
    await lab?.stop()
    rmSync(directory, { recursive: true, force: true })
  })

  test('each changes a unit once, and reports when there is nothing to do', async () => {
    await install(
      'app',
      idle,
      'ExecReload=/bin/sh -c "echo >>/run/reloads"',
      '[Install]',
      'WantedBy=multi-user.target',
    )
    const twice = async (verb: string, more = {}) => [
      await act(verb, 'app', more),
      await act(verb, 'app', more),
    ]
    const once = [{ changed: true }, { changed: false }]
    expect([await twice('start', { stable: 0 }), await show('app', 'ActiveState')]).toEqual([once, 'active'])
    expect([await twice('enable'), await show('app', 'UnitFileState')]).toEqual([once, 'enabled'])
    expect(await act('status', 'app')).toMatchObject({
      exists: true,
      active: true,
      enabled: true,
      subState: 'running',
    })
    const first = await show('app', 'MainPID')
    await act('reload', 'app', { stable: 0 })
    await act('reload', 'app', { stable: 0 }, 2)
    expect([await on('wc -l </run/reloads'), await show('app', 'MainPID')]).toEqual(['1', first])
    await act('restart', 'app.service', { stable: 0 })
    const second = await show('app', 'MainPID')
    expect(second).not.toBe(first)
    expect([await act('restart', 'app.service', {}, 2), await show('app', 'MainPID')]).toEqual([
      { changed: true },
      second,
    ])
    expect([await twice('disable'), await show('app', 'UnitFileState')]).toEqual([once, 'disabled'])
    expect([await twice('stop'), await show('app', 'ActiveState')]).toEqual([once, 'inactive'])
    expect(await act('status', 'app')).toMatchObject({ exists: true, active: false, enabled: false })
    expect(await act('status', 'absent')).toMatchObject({ exists: false, active: false })
  })

  campaignTest('a restart uses an edited unit file', async () => {
    await install('edited', idle)
    await act('start', 'edited', { stable: 0 })
    await install('edited', 'ExecStart=/bin/sleep 7777')
    await act('restart', 'edited', { stable: '500ms' })
    expect(await on(`tr '\\0' ' ' </proc/${await show('edited', 'MainPID')}/cmdline`)).toBe('/bin/sleep 7777')
  })

  test('the start limit does not block a restart, or a start after a crash loop', async () => {
    const limit = ['[Unit]', 'StartLimitIntervalSec=1h', 'StartLimitBurst=2']
    const program = 'ExecStart=/bin/sh -c "test ! -e /run/bad && exec sleep infinity"'
    await install('limited', program, 'Restart=on-failure', ...limit)
    for (const verb of ['start', 'restart', 'restart']) await act(verb, 'limited', { stable: 0 })
    for (const verb of ['restart', 'start']) {
      await on('touch /run/bad')
      await expect(act('restart', 'limited')).rejects.toThrow(/^Could not restart/)
      await on('rm /run/bad')
      await act(verb, 'limited', { stable: 0 })
      expect(await show('limited', 'ActiveState')).toBe('active')
    }
  })

  campaignTest('a oneshot service only has to succeed', async () => {
    await install('once', 'Type=oneshot', 'ExecStart=/bin/sh -c "echo >>/run/once"')
    expect([await act('start', 'once'), await on('wc -l </run/once')]).toEqual([{ changed: true }, '1'])
  })

  test.each(
    sampled([
      ['simple', 'no', 0],
      ['simple', 'no', 1],
      ['simple', 'always', 1],
      ['notify', 'on-failure', 0],
      ['oneshot', 'no', 0],
    ]),
  )(
    'a %s service with Restart=%s that exits after %d s fails with its journal',
    async (type, restart, seconds) => {
      const unit = `${type}-${restart}-${seconds}`
      const failing = (text: string) =>
        install(
          unit,
          `Type=${type}`,
          `Restart=${restart}`,
          `ExecStart=/bin/sh -c "sleep ${seconds}; echo ${text}; exit 7"`,
        )
      await failing('first mistake')
      await expect(act('start', unit, { stable: '1m' })).rejects.toThrow(
        /^Could not start \S+ on h4: [^]*first mistake/,
      )
      await expect(act('start', unit, { stable: '1m' })).rejects.toThrow(/status=7/)
      await on(`systemctl stop ${unit}`)
      await failing('second mistake')
      await expect(act('restart', unit, { stable: '1m' })).rejects.toThrow(
        /^(?![^]*first mistake)[^]*second mistake/,
      )
      await on(`systemctl stop ${unit}`)
    },
  )

  test.each([
    ['stop', 'absent', 'unit-exists'],
    ['start', 'absent', 'unit-startable'],
    ['restart', 'systemd-udevd', 'unit-startable'],
    ['reload', 'systemd-journald', 'unit-reloadable'],
    ['reload', 'haproxy', 'unit-reloadable'],
    ['enable', 'systemd-journald', 'unit-installable'],
    ['disable', 'absent', 'unit-installable'],
  ])('%s of %s is refused by %s', async (verb, unit, code) => {
    await expect(act(verb, unit)).rejects.toMatchObject({ details: [{ kind: 'refused', code }] })
  })

  test.each(['absent*', '--all', 'a b', '../a', ''])('%j is not a unit', async (unit) => {
    await expect(act('stop', unit)).rejects.toMatchObject({ type: 'InputError' })
  })

  campaignTest("etcd's guard applies to its members", async () => {
    await act('stop', 'etcd', { host: 'h1' })
    for (const verb of ['stop', 'restart'])
      await expect(act(verb, 'etcd', { host: 'h2' })).rejects.toMatchObject({
        details: [{ guard: expect.any(String) }],
      })
    expect(await shell(lab, 'h2', 'systemctl is-active etcd')).toBe('active')
    await acting.act('service.start', { host: 'h1' })
    expect(await shell(lab, 'h1', 'systemctl is-active etcd')).toBe('active')
  })
})
