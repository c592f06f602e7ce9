import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { apiServerPort } from '../../../lab/hosts/kubeadm/kubeadm.ts'
import { hostAndPort } from '../../../lab/hosts/names.ts'
import { createKubernetesClient } from '../../../lab/kubernetes-client.ts'
import { actingOn } from '../../hosts/acting.ts'
import { describeOnKubeadm, type HostsWorld, shell, startHostsWorld } from '../../hosts/world.ts'

describeOnKubeadm('a kubelet that ignores the removal of a manifest', () => {
  let world: HostsWorld
  beforeAll(async () => {
    world = await startHostsWorld({ kubeadm: true, spares: 0 })
  })
  afterAll(() => world?.close())

  test('an API server with an open watch is stopped anyway', async () => {
    const { lab } = world
    const api = createKubernetesClient(
      hostAndPort(lab.host('h1').address, apiServerPort),
      lab.kubernetes?.tls,
    )
    const { act, environment } = actingOn(lab.inventory)
    void api.ask('GET', '/api/v1/namespaces?watch=true', undefined, 300_000).catch(() => undefined)
    try {
      await shell(lab, 'h1', 'kill -STOP $(pidof kubelet)')
      await act('kubernetes.stop', { host: 'h1', components: ['kube-apiserver'] })
      expect(await lab.run('h1', ['pidof', 'kube-apiserver'])).toMatchObject({ code: 1 })
    } finally {
      api.close()
      await environment.close()
    }
  })
})
