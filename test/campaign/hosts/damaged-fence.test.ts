import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { describeOnHosts, type HostsWorld, shell, startHostsWorld } from '../../hosts/world.ts'
import { quorate } from '../../support/command.ts'

const fence = '/etc/systemd/system/etcd.service.d/90-quorate-fence.conf'

describeOnHosts('a fence that an earlier release did not flush', () => {
  let world: HostsWorld
  const outputsOf = async (runbook: string, inputs: object = {}) =>
    (await (await world.start(runbook, { cluster: 'demo', ...inputs })).result()).outputs
  const findings = async () => (await outputsOf('etcd-inspect'))['findings']
  const holds = (host: string) =>
    shell(
      world.lab,
      host,
      'systemctl start etcd 2>/dev/null; systemctl show -p AssertResult,ActiveState etcd | sort',
    )
  const damage = (host: string, script: string) =>
    shell(world.lab, host, `mkdir -p $(dirname ${fence}) && ${script} && systemctl daemon-reload`)

  beforeAll(async () => {
    world = await startHostsWorld({ spares: 1 })
    await outputsOf('etcd-migrate-node', { member: 'etcd-1', to: 'h4', stable: '1s' })
  })
  afterAll(() => world?.close())

  test.each([
    ['empty', `: >${fence}; : >/var/lib/quorate/fenced_var_lib_etcd`],
    ['cut before its assertion', `sed -i '$d' ${fence}`],
    ['removed', `rm ${fence}`],
    ['filled with zeros', `head -c 230 /dev/zero >${fence}`],
  ])('is reported if it is %s, and the remedy rewrites it', async (_, script) => {
    await damage('h1', script)
    expect(await findings()).toContainEqual(
      expect.objectContaining({
        code: 'fence-damaged',
        remedy: expect.objectContaining({ runbook: 'etcd-fence-returned' }),
      }),
    )
    const checked = await quorate(['inventory', 'check', '--json'], world.environment)
    expect(JSON.parse(checked.out).differences).toMatchObject([{ where: 'h1' }])
    expect(await outputsOf('etcd-fence-returned')).toMatchObject({ fenced: [], rewritten: ['h1'] })
    expect(await holds('h1')).toBe('ActiveState=inactive\nAssertResult=no')
    expect(await findings()).not.toContainEqual(expect.objectContaining({ code: 'fence-damaged' }))
  })

  test('is removed, not rewritten, on the host of a running member', async () => {
    await damage('h2', `: >${fence}`)
    expect(await findings()).toContainEqual(expect.objectContaining({ code: 'member-running-fenced' }))
    expect(await outputsOf('etcd-fence-returned')).toMatchObject({ rewritten: [] })
    await outputsOf('etcd-start-members', { members: ['etcd-2'], liftFence: true })
    await shell(world.lab, 'h2', `test ! -e ${fence}`)
  })

  test('is listed as unchecked while its host is off', async () => {
    await world.lab.kill('h1')
    expect(await outputsOf('etcd-fence-returned')).toMatchObject({ rewritten: [], unchecked: ['h1'] })
  })
})
