import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { apiServerPort } from '../../../lab/hosts/kubeadm/kubeadm.ts'
import { hostAndPort } from '../../../lab/hosts/names.ts'
import { createKubernetesClient, type KubernetesClient } from '../../../lab/kubernetes-client.ts'
import { approve } from '../../hosts/decisions.ts'
import { describeOnKubeadm, type HostsWorld, startHostsWorld } from '../../hosts/world.ts'
import { untilStored } from '../../support/changes.ts'
import { type ObjectStore, setBackup, startObjectStore } from '../../support/object-store.ts'
import { eventually, until } from '../../support/until.ts'

describeOnKubeadm('a control plane with a continuous backup', () => {
  let world: HostsWorld
  let store: ObjectStore
  let api: KubernetesClient
  const run = (runbook: string, inputs: object) => world.start(runbook, { cluster: 'demo', ...inputs })
  const shop = '/api/v1/namespaces/shop'
  const objects = ['', '/configmaps/prices', '/secrets/token', '/services/web'].map(
    (path) => `${shop}${path}`,
  )
  const ask = async (method: string, path: string, body?: object) => {
    const { status, text } = await api.ask(method, path, body, 30_000)
    return { code: status, ...JSON.parse(text) }
  }
  const uids = () => Promise.all(objects.map(async (path) => (await ask('GET', path)).metadata.uid))
  const untilWhole = () => untilStored(world)

  /** This lab has no controller manager, so this does the work of its namespace controller. */
  async function deleteNamespace(): Promise<void> {
    const { code: _code, ...namespace } = await ask('DELETE', shop)
    for (const path of objects.slice(1)) await ask('DELETE', path)
    await ask('PUT', `${shop}/finalize`, { ...namespace, spec: { finalizers: [] } })
    await until('the namespace to be gone', async () => (await ask('GET', shop)).code === 404)
  }

  beforeAll(async () => {
    ;[world, store] = await Promise.all([
      startHostsWorld({ kubeadm: true, spares: 0 }),
      startObjectStore('seaweedfs'),
    ])
    api = createKubernetesClient(
      hostAndPort(world.lab.host('h1').address, apiServerPort),
      world.lab.kubernetes?.tls,
    )
    setBackup(world.lab.inventory, { places: { offsite: await store.place('backups') }, continuous: true })
    await untilWhole()
    await ask('POST', '/api/v1/namespaces', { metadata: { name: 'shop' } })
    await ask('POST', `${shop}/configmaps`, { metadata: { name: 'prices' }, data: { tea: '3' } })
    await ask('POST', `${shop}/secrets`, {
      metadata: { name: 'token' },
      stringData: { token: 'of the shop' },
    })
    await ask('POST', `${shop}/services`, { metadata: { name: 'web' }, spec: { ports: [{ port: 80 }] } })
  })
  afterAll(async () => {
    api?.close()
    await world?.close()
    await store?.stop()
  })

  test('a deleted namespace is served again, with the same UIDs', async () => {
    const before = await uids()
    expect(before).not.toContain(undefined)
    await deleteNamespace()
    const restoring = await run('etcd-restore-keys', { namespace: 'shop' })
    expect(await approve(restoring)).toMatch(
      /own history.*4 missing keys will be created.*cannot stop kube-controller-manager/s,
    )
    await restoring.result()
    expect(await uids()).toEqual(before)
    expect(await ask('GET', shop)).toMatchObject({ status: { phase: 'Active' } })
    expect((await ask('GET', `${shop}/configmaps?resourceVersion=0`)).items).toMatchObject([
      { data: { tea: '3' } },
    ])
  })

  test('the whole control plane goes back to a time', async () => {
    const before = await uids()
    const time = await untilWhole()
    await deleteNamespace()
    await ask('POST', '/api/v1/namespaces', { metadata: { name: 'later' } })
    const restoring = await run('etcd-restore-to-time', { time, stable: '1s' })
    expect(await approve(restoring)).toMatch(/control plane (stops|will be stopped) on/)
    await restoring.result()
    expect(await eventually(uids)).toEqual(before)
    expect(await ask('GET', '/api/v1/namespaces/later')).toMatchObject({ code: 404 })
  })
})
