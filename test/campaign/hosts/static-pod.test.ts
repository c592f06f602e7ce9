import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { settingsIn } from '../../../activities/etcd/config/files/config-file.ts'
import { environmentFile } from '../../../lab/hosts/member.ts'
import { editInventory } from '../../hosts/bare.ts'
import { failureMessage } from '../../hosts/decisions.ts'
import { describeOnHosts, type HostsWorld, shell, startHostsWorld } from '../../hosts/world.ts'
import { untilSound } from '../../support/membership.ts'

/**
 * etcd as kubeadm installs it: a kubelet runs it from a manifest. The kubelet also runs every other file in that folder, so
 * Quorate must not write there. test/stand-ins/kubelet replaces the real program.
 */
describeOnHosts('etcd in static pods', () => {
  let world: HostsWorld
  const folder = '/etc/kubernetes/manifests'
  const members = ['h1', 'h2', 'h3']
  const sh = (host: string, script: string): Promise<string> => shell(world.lab, host, script)

  beforeAll(async () => {
    world = await startHostsWorld({ version: '3.6', spares: 1 })
    for (const host of members) await moveToKubelet(host)
    editInventory(world, ({ clusters }) => {
      clusters['demo'] = {
        ...clusters['demo'],
        etcd: {
          service: { manager: 'systemd', unit: 'kubelet.service' },
          config: { format: 'yaml', path: `${folder}/etcd.yaml` },
        },
      }
    })
    await untilSound(world, 3)
  })
  afterAll(() => world?.close())

  async function moveToKubelet(host: string): Promise<void> {
    const settings = settingsIn('environment', await world.lab.readFile(host, environmentFile))
    const words = [...settings].map(([flag, value]) => `    - --${flag}=${value}\n`).join('')
    const kubelet = readFileSync(join(resolve(__dirname, '../../stand-ins'), 'kubelet'), 'utf8')
    await sh(host, `systemctl disable --now etcd.service; mkdir -p ${folder}`)
    await world.lab.writeFile(host, '/usr/local/bin/kubelet', kubelet)
    await world.lab.writeFile(
      host,
      `${folder}/etcd.yaml`,
      `apiVersion: v1\nkind: Pod\nmetadata:\n  name: etcd\nspec:\n  containers:\n  - command:\n    - etcd\n${words}    name: etcd\n  hostNetwork: true\n`,
    )
    const command = `/usr/local/bin/kubelet ${folder} /opt/etcd/current /var/log/kubelet`
    await sh(host, `chmod 0755 /usr/local/bin/kubelet; systemd-run --unit=kubelet.service ${command}`)
    await untilSound(world, 3)
  }

  /** Returns the etcd process ID and the files in the manifest directory on each host. */
  const footprint = () => Promise.all(members.map((host) => sh(host, `pidof etcd; ls -la ${folder}`)))

  test('can be inspected and backed up', async () => {
    const { outputs } = await (await world.start('etcd-inspect', { cluster: 'demo' })).result()
    expect(JSON.stringify(outputs)).toContain('static pod manifest')
    const backup = await (await world.start('etcd-backup', { cluster: 'demo' })).result()
    expect(backup.outputs).toMatchObject({ keys: expect.any(Number), path: expect.stringMatching(/\.db$/) })
  })

  test.each<[runbook: string, inputs: Readonly<Record<string, unknown>>]>([
    ['etcd-rolling-restart', {}],
    ['etcd-rolling-restart', { tryFirst: false }],
    ['etcd-rolling-upgrade', { version: '3.6.99' }],
    ['etcd-downgrade', { version: '3.5.35' }],
    ['etcd-enable-tls', {}],
    ['etcd-remove-member', { member: 'etcd-1', margin: 0, backup: false }],
    ['etcd-reconfigure', { settings: ['quota-backend-bytes=3000000000'] }],
    ['etcd-migrate-node', { member: 'etcd-1', to: 'h4' }],
    ['etcd-replace-member', { member: 'etcd-1', to: 'h4' }],
    ['etcd-add-member', { name: 'etcd-4', to: 'h4', backup: false }],
    ['etcd-shrink', { members: ['etcd-1'], even: true, ask: false }],
  ])('%s %j is refused before anything changes', async (runbook, inputs) => {
    const before = await footprint()
    const run = await world.start(runbook, { cluster: 'demo', ...inputs })
    expect(await failureMessage(run)).toMatch(
      /static pod manifest.*inspect this member \(etcd-inspect\) and back it up/,
    )
    expect(await footprint()).toEqual(before)
    await untilSound(world, 3)
  })

  test('a returned host where a kubelet runs etcd is named, and stays as it is', async () => {
    const manifest = `${folder}/etcd.yaml`
    await sh('h4', `mkdir -p ${folder}`)
    await world.lab.writeFile('h4', manifest, await world.lab.readFile('h1', manifest))
    editInventory(world, ({ clusters }) => {
      clusters['demo'] = { ...clusters['demo'], spares: [], leftOut: ['h4'] }
    })
    const run = await world.start('etcd-fence-returned', { cluster: 'demo' })
    expect(await failureMessage(run)).toMatch(/static pod manifest.*then remove h4 from leftOut/)
    expect(await sh('h4', `ls ${folder}`)).toContain('etcd.yaml')
  })

  test('a member that never started is removed, although its host cannot be cleaned up', async () => {
    editInventory(world, ({ clusters }) => {
      clusters['demo'] = { ...clusters['demo'], spares: ['h4'], leftOut: [] }
    })
    const url = `http://${world.lab.host('h4').address}:2380`
    const added = await world.lab.etcdctl('h1', 'member', 'add', 'etcd-4', `--peer-urls=${url}`, '--learner')
    expect(added).toMatchObject({ code: 0 })
    const { outputs } = await (await world.start('etcd-finish-join', { cluster: 'demo' })).result()
    expect(outputs).toMatchObject({ removed: [expect.any(String)], voters: 3, problems: [] })
    await untilSound(world, 3)
  })
})
