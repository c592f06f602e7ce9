import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { compareWithInventory } from '../../../activities/etcd/diagnosis/report/check-inventory.ts'
import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import type { HostsLab } from '../../../lab/hosts/handle.ts'
import { startHostsLab } from '../../../lab/hosts/lab.ts'
import { createAuthority } from '../../../lab/hosts/pki.ts'
import { describeOnHosts, shell } from '../../hosts/world.ts'
import { actingOn, withDemo } from '../../hosts/acting.ts'

describeOnHosts('`quorate inventory check`', () => {
  let lab: HostsLab
  let root: string
  beforeAll(async () => {
    root = mkdtempSync(join(tmpdir(), 'quorate-check-'))
    lab = await startHostsLab({ directory: join(root, 'lab'), members: 1, spares: 1 })
  })
  afterAll(async () => {
    await lab?.stop()
    rmSync(root, { recursive: true, force: true })
  })

  async function differences(
    change: (demo: Cluster) => Cluster = (demo) => demo,
  ): Promise<readonly string[]> {
    const { environment } = actingOn(lab.inventory, (inventory) => withDemo(inventory, change))
    try {
      const { differences: found } = await compareWithInventory(environment, 'demo')
      return found.map(({ where, expected, seen }) => `${where}: ${expected}; ${seen}`)
    } finally {
      await environment.close()
    }
  }

  test('finds no difference between the inventory and the hosts of a new lab', async () => {
    expect(await differences()).toEqual([])
  })

  test('reports invalid TLS files on this machine before it connects to a host', async () => {
    const wrong = await differences((demo) => ({ ...demo, tls: { ca: join(root, 'nothing.crt') } }))
    expect(wrong).toEqual([
      expect.stringMatching(
        /^demo: valid TLS files on this machine; .*nothing\.crt \(clusters\.demo\.tls\.ca/,
      ),
    ])
  })

  test('reports that the members require a client certificate', async () => {
    const tls = { ca: join(lab.directory, 'pki', 'ca.crt') }
    expect((await differences((demo) => ({ ...demo, tls }))).join()).toContain('certificate required')
  })

  test('reports a fence, an unknown unit and wrong certificates', async () => {
    await shell(lab, 'h1', 'systemctl mask --runtime etcd.service')
    const pki = join(lab.directory, 'pki')
    const other = await createAuthority(join(root, 'other'), 'somebody else')
    await other.issue(join(root, 'soon'), { commonName: 'h1', names: ['10.0.0.9'] }, 3)
    await lab.writeFile('h1', '/etc/etcd/pki/server.crt', readFileSync(join(root, 'soon.crt'), 'utf8'))
    const wrong = await differences((demo) => {
      const spare = demo.etcd['h2']
      if (!spare) throw new Error('The inventory has no host h2.')
      const service = { manager: 'systemd', unit: 'etcd-of-old.service' } as const
      return { ...demo, etcd: { ...demo.etcd, h2: { ...spare, service } } }
    })
    const { address } = lab.host('h1')
    const server = '/etc/etcd/pki/server.crt'
    expect(wrong).toEqual(
      expect.arrayContaining([
        expect.stringMatching(/^h1: etcd-1 to start at boot; etcd is fenced on this host/),
        expect.stringContaining(`${server} on h1 is not valid for ${address}`),
        expect.stringContaining(`${server} on h1 was not signed by ${pki}/ca.crt`),
        expect.stringContaining(`/etc/etcd/pki/server.key on h1 does not match ${server}`),
        expect.stringMatching(
          new RegExp(`^h1: certificates valid for at least 30 more days; ${server} expires on`),
        ),
        expect.stringMatching(
          /^h2: a service manager with an etcd service; .*systemd unit etcd-of-old\.service not found/,
        ),
      ]),
    )
  })
})
