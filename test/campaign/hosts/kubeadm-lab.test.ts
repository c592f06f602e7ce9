import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { parse } from 'yaml'
import { createEtcdClient } from '../../../lab/etcd-client.ts'
import type { HostsLab } from '../../../lab/hosts/handle.ts'
import { startHostsLab } from '../../../lab/hosts/lab.ts'
import { createKubernetesClient } from '../../../lab/kubernetes-client.ts'
import type { Writer } from '../../../lab/writer.ts'
import { lostToApi, startApiWriter } from '../../hosts/api-writer.ts'
import { traces } from '../../hosts/traces.ts'
import { describeOnKubeadm, shell, versionOf } from '../../hosts/world.ts'
import { until } from '../../support/until.ts'

describeOnKubeadm('a hosts lab with kubeadm', () => {
  let directory = ''
  let lab: HostsLab
  const members = ['h1', 'h2', 'h3']
  const manifest = '/etc/kubernetes/manifests/etcd.yaml'

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'quorate-kubeadm-lab-'))
    lab = await startHostsLab({ directory: join(directory, 'lab'), kubeadm: true })
  })
  afterAll(async () => {
    await lab?.stop()
    rmSync(directory, { recursive: true, force: true })
  })

  /** Waits for the kubelet, which retries some work only after 10 or 20 s. */
  const soon = (what: string, holds: () => Promise<boolean>): Promise<void> =>
    until(what, holds, 180_000, 200)
  const sh = (host: string, script: string): Promise<string> => shell(lab, host, script)
  const writes = async (host: string): Promise<boolean> => {
    const client = createEtcdClient(lab.host(host).endpoint, lab.tls)
    try {
      return (await client.put('key', 'value', 1500)).kind === 'acknowledged'
    } finally {
      client.close()
    }
  }
  const version = async (host: string): Promise<string> => {
    const client = createEtcdClient(lab.host(host).endpoint, lab.tls)
    try {
      return (await client.status()).version
    } finally {
      client.close()
    }
  }

  const moreWrites = async (client: Writer, count = 10): Promise<void> => {
    const enough = client.figures().acknowledged + count
    await soon(`${count} writes`, async () => client.figures().acknowledged >= enough)
  }

  /** Returns the acknowledged writes that are missing. */
  async function lostBy(client: Writer): Promise<readonly string[]> {
    await client.stop()
    return lostToApi(lab, client)
  }

  test('each API server accepts writes, and the others have them', async () => {
    for (const host of members) {
      const client = startApiWriter(lab, [host])
      await moreWrites(client)
      expect(await lostBy(client)).toEqual([])
    }
  })

  test('members have the names of their hosts, and manifests as kubeadm leaves them', async () => {
    expect(lab.members).toEqual({ h1: 'h1', h2: 'h2', h3: 'h3' })
    const { stdout } = await lab.etcdctl('h2', 'member', 'list')
    expect(stdout.match(/started, h\d/g)?.toSorted()).toEqual(members.map((host) => `started, ${host}`))
    const peer = (host: string): string => `${host}=https://${lab.host(host).address}:2380`
    expect(await sh('h1', `grep -- initial-cluster ${manifest}`)).toBe(`- --initial-cluster=${peer('h1')}`)
    expect((await sh('h3', `grep -- initial-cluster ${manifest}`)).split(/\n\s*/)).toEqual([
      `- --initial-cluster=${members.map(peer).join(',')}`,
      '- --initial-cluster-state=existing',
    ])
    expect(await sh('h1', 'ls /opt/etcd 2>&1; command -v etcdctl || true')).toMatch(/No such file/)
  })

  test('kubeadm finds its settings in the cluster', async () => {
    const seen = await sh('h2', 'kubeadm certs check-expiration 2>&1')
    expect(seen).toMatch(/Reading configuration from the "kubeadm-config" ConfigMap/)
    expect(seen).toMatch(/^etcd-server /m)
  })

  test('the spare has a kubelet with nothing to run', async () => {
    expect(lab.spares).toEqual(['h4'])
    expect(await sh('h4', 'systemctl is-active kubelet containerd; pidof etcd || echo none')).toBe(
      'active\nactive\nnone',
    )
  })

  test('the kubelet of the spare runs a pod that names it', async () => {
    const { endpoints: [endpoint = ''] = [], tls } = lab.kubernetes ?? {}
    const client = createKubernetesClient(endpoint, tls)
    const pods = '/api/v1/namespaces/default/pods'
    const containers = [{ name: 'main', image: 'registry.k8s.io/pause:3.10' }]
    // The token needs a ConfigMap that only a controller manager creates.
    const spec = { nodeName: 'h4', hostNetwork: true, automountServiceAccountToken: false, containers }
    expect(await client.ask('POST', pods, { metadata: { name: 'work' }, spec })).toMatchObject({
      status: 201,
    })
    await soon('the pod to run', async () =>
      (await client.ask('GET', `${pods}/work`)).text.includes('"phase":"Running"'),
    )
    client.close()
  })

  test('the inventory describes it as static pods', () => {
    const { clusters } = parse(readFileSync(lab.inventory, 'utf8'))
    expect(clusters.demo).toMatchObject({
      members: { h1: 'h1', h2: 'h2', h3: 'h3' },
      spares: ['h4'],
      etcd: { service: { manager: 'static-pod' } },
      after: { kubeApiserver: members.map((host) => ({ host, kind: 'manifest' })) },
    })
  })

  test('pods outlive their kubelet, and the next one sees what changed meanwhile', async () => {
    const client = startApiWriter(lab)
    await moreWrites(client)
    const before = await sh('h1', 'pidof etcd')
    await sh('h1', `kill -KILL $(pidof kubelet); mv ${manifest} /root/etcd.yaml`)
    await moreWrites(client)
    expect(await sh('h1', 'pidof etcd')).toBe(before)
    await soon(
      'the new kubelet to stop etcd',
      async () => (await sh('h1', 'pidof etcd || echo none')) === 'none',
    )
    await sh('h1', `mv /root/etcd.yaml ${manifest}`)
    await soon('the member to be back', () => writes('h1'))
    await moreWrites(client)
    expect(await lostBy(client)).toEqual([])
  })

  test('another image in the manifest is another version of etcd', async () => {
    const [from, to] = [versionOf(lab, '3.5'), versionOf(lab, '3.6')]
    expect(await version('h2')).toBe(from)
    await sh('h2', `sed -i 's/etcd:${from}-0/etcd:${to}-0/' ${manifest}`)
    await soon(`h2 to run etcd ${to}`, async () => (await version('h2').catch(() => '')) === to)
    await sh('h2', `sed -i 's/etcd:${to}-0/etcd:${from}-0/' ${manifest}`)
    await soon(`h2 to run etcd ${from}`, async () => (await version('h2').catch(() => '')) === from)
  })

  test('a killed host starts its pods when it boots', async () => {
    const client = startApiWriter(lab, ['h2', 'h3'])
    await lab.flush('h1')
    await lab.kill('h1')
    await moreWrites(client)
    await lab.boot('h1')
    await soon('the member to be back', () => writes('h1'))
    expect(await lostBy(client)).toEqual([])
    const back = startApiWriter(lab, ['h1'])
    await moreWrites(back)
    await back.stop()
  })

  test('hosts can be cut off and frozen, and etcd can be stopped and killed', async () => {
    await lab.cutOff('h3')
    expect(await writes('h3')).toBe(false)
    await lab.heal('h3')
    await soon('h3 to be back', () => writes('h3'))
    lab.freeze('h3')
    expect(await writes('h3')).toBe(false)
    lab.thaw('h3')
    await soon('h3 to answer', () => writes('h3'))
    await lab.stopEtcd('h3')
    expect(await sh('h3', 'pidof etcd || echo none')).toBe('none')
    await lab.startEtcd('h3')
    await soon('h3 to serve', () => writes('h3'))
    await lab.signalEtcd('h3', 'KILL')
    await soon('the kubelet to start etcd again', () => writes('h3'))
  })

  test('nothing of it remains on this machine', async () => {
    await lab.stop()
    expect(await traces(lab.number)).toEqual([])
  })
})
