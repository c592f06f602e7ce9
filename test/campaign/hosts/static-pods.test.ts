import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { authorityIn } from '../../../lab/hosts/pki.ts'
import { actingOn } from '../../hosts/acting.ts'
import { whileWritingToApi } from '../../hosts/api-writer.ts'
import { begun } from '../../hosts/decisions.ts'
import { describeOnKubeadm, type HostsWorld, shell, startHostsWorld, versionOf } from '../../hosts/world.ts'
import { untilSound } from '../../support/membership.ts'
import { type Inputs, restartOrder } from '../../support/world.ts'
import { certificatesFrom } from './certificates.ts'

/** Runbooks on the members of kubeadm's control planes, one after another, while a client writes to the API servers. */
describeOnKubeadm('etcd as static pods', () => {
  let world: HostsWorld
  const members = ['h1', 'h2', 'h3']
  const manifest = '/etc/kubernetes/manifests/etcd.yaml'
  const next = '/etc/kubernetes/quorate/etcd.yaml'
  const sh = (host: string, script: string): Promise<string> => shell(world.lab, host, script)
  /**
   * Edits a copy of the manifest and moves it into place. The kubelet would treat the temporary file of `sed -i` as
   * another pod.
   */
  const edit = (host: string, change: string): Promise<string> =>
    sh(host, `sed '${change}' ${manifest} >/etc/kubernetes/edited && mv /etc/kubernetes/edited ${manifest}`)
  const run = (runbook: string, inputs: Inputs) => world.start(runbook, { cluster: 'demo', ...inputs })

  beforeAll(async () => {
    world = await startHostsWorld({ kubeadm: true })
  })
  afterAll(() => world?.close())

  test.each<[runbook: string, inputs: () => Inputs | Promise<Inputs>]>([
    ['etcd-inspect', () => ({})],
    ['etcd-backup', () => ({})],
    ['etcd-backup-drill', () => ({ host: 'h4' })],
    ['etcd-maintenance', () => ({ members: 'all', soak: '1s' })],
    [
      'etcd-renew-certificates',
      async () => {
        const authority = authorityIn(join(world.lab.directory, 'pki'))
        const certificates = await certificatesFrom(authority, world, join(world.directory, 'renewed'))
        return { certificates, stable: '1s' }
      },
    ],
    ['etcd-rolling-upgrade', () => ({ version: versionOf(world.lab, '3.6'), ask: false, soak: '1s' })],
    ['etcd-downgrade', () => ({ version: versionOf(world.lab, '3.5'), soak: '1s' })],
  ])('%s works', async (runbook, inputs) => {
    const given = await inputs()
    const { lost } = await whileWritingToApi(world.lab, async () => (await run(runbook, given)).result())
    expect(lost).toEqual([])
    await untilSound(world, members)
  })

  test('a kubelet that is killed while its member restarts does not stop a rolling restart', async () => {
    const { lost } = await whileWritingToApi(world.lab, async () => {
      const [first = ''] = await restartOrder(world)
      const restarting = await run('etcd-rolling-restart', { soak: '1s' })
      await begun(restarting, `members[${first}]/restart`)
      await sh(first, 'systemctl kill --signal=KILL kubelet')
      return restarting.result()
    })
    expect(lost).toEqual([])
    await untilSound(world, members)
  })

  test('etcd-reconfigure keeps what somebody writes into a manifest meanwhile', async () => {
    const { result, lost } = await whileWritingToApi(world.lab, async () => {
      const order = await restartOrder(world)
      const [first = ''] = order
      const last = order.at(-1) ?? ''
      const setting = 'quota-backend-bytes=3000000000'
      const changing = await run('etcd-reconfigure', { settings: [setting], soak: '1s' })
      await begun(changing, `members[${first}]/stop`)
      await edit(last, 's/^  name: etcd$/&\\n  # theirs/')
      await changing.result()
      return sh(last, `grep -e theirs -e quota ${manifest}`)
    })
    expect(lost).toEqual([])
    expect(result).toMatch(/# theirs\n.*--quota-backend-bytes=3000000000$/)
    await untilSound(world, members)
  })

  test('kubeadm upgrade finds a setting of etcd-reconfigure in its configuration', async () => {
    const settings = ['max-txn-ops=256']
    await (await run('etcd-reconfigure', { settings, backup: false, soak: '200ms' })).result()
    // A dry run prints the configuration that it reads, but does not write etcd's manifest.
    const upgrade = 'kubeadm upgrade node phase control-plane --dry-run --certificate-renewal=false 2>&1'
    expect(await sh('h2', upgrade)).toMatch(/- name: max-txn-ops\s+value: "256"/)
  })

  test('a new manifest does not replace one that somebody has edited since', async () => {
    const { act, environment } = actingOn(world.lab.inventory)
    try {
      await act('etcd.config.set', { host: 'h1', settings: { 'snapshot-count': '20000' } })
      await edit('h1', 's/^status.*/# theirs/')
      const edited = await sh('h1', `cat ${manifest}`)
      await expect(act('service.stop', { host: 'h1' })).rejects.toThrow(/was modified .*Nothing was changed/)
      expect(await sh('h1', `cat ${manifest}`)).toBe(edited)
      await sh('h1', `rm ${next}`)
      await untilSound(world, members)
    } finally {
      await environment.close()
    }
  })

  test('kubeadm finds its certificates where it left them', async () => {
    expect(await sh('h2', 'kubeadm certs check-expiration 2>&1')).toMatch(/^etcd-server .* etcd-ca /m)
  })
})
