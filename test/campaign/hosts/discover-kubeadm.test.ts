import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import type { HostsLab } from '../../../lab/hosts/handle.ts'
import { startHostsLab } from '../../../lab/hosts/lab.ts'
import { loadInventory } from '../../../worker/inventory/inventory.ts'
import { describeOnKubeadm, shell } from '../../hosts/world.ts'
import { quorate } from '../../support/command.ts'
import { eventually } from '../../support/until.ts'

describeOnKubeadm('`quorate inventory discover` on hosts of kubeadm', () => {
  let directory = ''
  let file = ''
  let lab: HostsLab

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'quorate-discover-kubeadm-'))
    file = join(directory, 'inventory.yaml')
    lab = await startHostsLab({ directory: join(directory, 'lab'), kubeadm: true })
  })
  afterAll(async () => {
    await lab?.stop()
    rmSync(directory, { recursive: true, force: true })
  })

  const discover = (...hosts: readonly string[]) =>
    quorate([
      'inventory',
      'discover',
      ...hosts.map((host) => `ops@${lab.host(host).address}`),
      '--yes',
      '--inventory',
      file,
      '--identity',
      join(lab.directory, 'ssh/id_ed25519'),
      '--known-hosts',
      join(lab.directory, 'ssh/known_hosts'),
    ])

  test('a user who may not look is told so', async () => {
    const rights = await shell(lab, 'h1', 'cat /etc/sudoers.d/ops; rm /etc/sudoers.d/ops')
    expect(await discover('h1')).toEqual({
      code: 1,
      out: expect.stringMatching(/is not allowed to inspect etcd on h1\. .* Nothing was written\.$/),
    })
    await lab.writeFile('h1', '/etc/sudoers.d/ops', `${rights}\n`)
    await shell(lab, 'h1', 'chmod 440 /etc/sudoers.d/ops')
  })

  test('one control plane and a free host give the inventory of the lab', async () => {
    expect(await discover('h2', 'h4')).toMatchObject({
      code: 0,
      out: expect.stringMatching(/was written\. Next:/),
    })
    const [found, own] = [await loadInventory(file), await loadInventory(lab.inventory)]
    const { members, spares, etcd, after } = found.clusters['kubernetes'] ?? {}
    expect({ members, spares, etcd, after }).toEqual({
      members: own.clusters['demo']?.members,
      spares: own.clusters['demo']?.spares,
      etcd: own.clusters['demo']?.etcd,
      after: own.clusters['demo']?.after,
    })
    await eventually(async () =>
      expect(await quorate(['inventory', 'check', '--inventory', file])).toMatchObject({
        code: 0,
        out: expect.stringMatching(/^kubernetes: no differences/m),
      }),
    )
  })

  test('the certificate for health checks is copied, and no authority', async () => {
    const copied = readFileSync(join(directory, 'pki/kubernetes/client.crt'), 'utf8')
    expect(copied.trim()).toBe(await shell(lab, 'h1', 'cat /etc/kubernetes/pki/etcd/healthcheck-client.crt'))
  })
})
