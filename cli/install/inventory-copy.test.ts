import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { afterAll, expect, test } from '@jest/globals'
import { parse } from 'yaml'
import { copyInventory } from './inventory-copy.ts'

// The worker's unit hides /tmp, as it does a home directory.
const home = mkdtempSync('/tmp/quorate-inventory-copy-')
afterAll(() => rmSync(home, { recursive: true }))

test.each(['work/etcd/3.6.16', '.cache/quorate/etcd-3.5.35-linux-x64'])(
  "a managed cluster's binaries in %s are moved where the worker can see them",
  async (path) => {
    const [binDir, file] = [`${home}/${path}`, `${home}/inventory.yaml`]
    mkdirSync(binDir, { recursive: true })
    writeFileSync(`${binDir}/etcd`, '')
    const hosts = {
      pod: { address: '10.0.0.1', ssh: { transport: 'none' } },
      worker: { address: 'localhost', ssh: { transport: 'local' }, workDir: `${home}/work` },
    }
    const prod = { members: { m: 'pod' }, managed: { by: 'other', workHost: 'worker' }, etcd: { binDir } }
    writeFileSync(file, JSON.stringify({ inventory: 1, hosts, clusters: { prod } }))
    const { files, binaries } = await copyInventory(file, true, () => {})
    const to = '/usr/local/lib/quorate-etcd/clusters/prod'
    expect([...binaries]).toEqual([[`${to}/etcd`, `${binDir}/etcd`]])
    expect(parse(String(files.get('inventory.yaml'))).clusters.prod.etcd.binDir).toBe(to)
  },
)

test.each([
  [{ places: { first: { host: 'worker', directory: '/home/ada/work/backups' } } }, '/backups'],
  [{ host: 'worker' }, '/backups'],
  [{ directory: '/srv/etcd' }, '/srv/etcd'],
  [{ directory: '/var/lib/quorate-worker/work/own' }, '/own'],
])("the destination %j on the worker's machine is in its work directory", async (backup, directory) => {
  const hosts = {
    pod: { address: '10.0.0.1', ssh: { transport: 'none' } },
    worker: { address: 'localhost', ssh: { transport: 'local' }, workDir: '/home/ada/work' },
  }
  const prod = { members: { m: 'pod' }, managed: { by: 'other', workHost: 'worker' }, backup }
  writeFileSync(`${home}/backups.yaml`, JSON.stringify({ inventory: 1, hosts, clusters: { prod } }))
  const { files } = await copyInventory(`${home}/backups.yaml`, false, () => {})
  const copied = parse(String(files.get('inventory.yaml'))).clusters.prod.backup
  expect((copied.places?.first ?? copied).directory).toBe(`/var/lib/quorate-worker/work${directory}`)
})
