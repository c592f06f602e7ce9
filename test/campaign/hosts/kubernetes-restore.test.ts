import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { stringify } from 'yaml'
import { createKubernetesClient, type KubernetesClient } from '../../../lab/kubernetes-client.ts'
import { apiServerPort } from '../../../lab/hosts/kubeadm/kubeadm.ts'
import { hostAndPort } from '../../../lab/hosts/names.ts'
import { actingOn } from '../../hosts/acting.ts'
import { startApiWriter } from '../../hosts/api-writer.ts'
import { approve } from '../../hosts/decisions.ts'
import { describeOnKubeadm, type HostsWorld, shell, startHostsWorld } from '../../hosts/world.ts'
import { moreWrites, revisionsAbove, untilLeaderless } from '../../support/recovery.ts'
import { untilSound } from '../../support/membership.ts'
import { until } from '../../support/until.ts'
import { textOf, whoIsWhere } from '../../support/world.ts'
import { repeatedByKills } from './kills.ts'
import { untilFenced } from '../../support/returned-hosts.ts'

/**
 * Repeatedly breaks and restores a kubeadm control plane on the same hosts while a client writes through its API
 * servers. The lab has no controller manager or scheduler, so idle programs with the same names and manifests stand in
 * for them.
 */
describeOnKubeadm('the control plane of Kubernetes', () => {
  let world: HostsWorld
  const clients: KubernetesClient[] = []
  const planes = ['h1', 'h2', 'h3']
  const waiting = ['kube-controller-manager', 'kube-scheduler']
  const folder = '/etc/kubernetes/manifests'
  const pods = '/api/v1/namespaces/default/pods'
  const configMaps = '/api/v1/namespaces/default/configmaps'
  const sh = (host: string, script: string): Promise<string> => shell(world.lab, host, script)
  const soon = (what: string, holds: () => Promise<boolean>): Promise<void> =>
    until(what, holds, 180_000, 300)

  beforeAll(async () => {
    world = await startHostsWorld({ kubeadm: true, spares: 1 })
    await Promise.all(planes.map(addWaitingPrograms))
  })
  afterAll(async () => {
    for (const client of clients) client.close()
    await world?.close()
  })

  async function addWaitingPrograms(host: string): Promise<void> {
    for (const name of waiting) {
      const program = `/opt/waiting/${name}`
      await sh(host, `mkdir -p /opt/waiting; cp /usr/bin/catatonit ${program}`)
      const manifest = {
        apiVersion: 'v1',
        kind: 'Pod',
        metadata: { name, namespace: 'kube-system' },
        spec: {
          hostNetwork: true,
          containers: [
            {
              name,
              image: 'registry.k8s.io/pause:3.10',
              command: [program, '-P'],
              volumeMounts: [{ name: 'programs', mountPath: '/opt/waiting' }],
            },
          ],
          volumes: [{ name: 'programs', hostPath: { path: '/opt/waiting' } }],
        },
      }
      await world.lab.writeFile(host, `${folder}/${name}.yaml`, stringify(manifest))
    }
    await soon(`the programs on ${host}`, async () => (await runningOn(host)).length === 3)
  }

  const runningOn = async (host: string): Promise<readonly string[]> =>
    (await sh(host, 'cat /proc/[0-9]*/comm 2>/dev/null | grep ^kube- | sort -u'))
      .split('\n')
      .filter((name) => /^kube-(apiserver|controller|scheduler)/.test(name))

  const endpointOn = (host: string): string => hostAndPort(world.lab.host(host).address, apiServerPort)

  function api(host: string): KubernetesClient {
    const client = createKubernetesClient(endpointOn(host), world.lab.kubernetes?.tls)
    clients.push(client)
    return client
  }

  async function runPod(host: string, name: string): Promise<void> {
    const containers = [{ name: 'main', image: 'registry.k8s.io/pause:3.10' }]
    // The token needs a ConfigMap that only a controller manager creates.
    const spec = { nodeName: 'h4', hostNetwork: true, automountServiceAccountToken: false, containers }
    const client = api(host)
    expect(await client.ask('POST', pods, { metadata: { name }, spec })).toMatchObject({ status: 201 })
    await soon(`the pod ${name} to run`, async () =>
      (await client.ask('GET', `${pods}/${name}`)).text.includes('"phase":"Running"'),
    )
  }

  test('what a run has stopped stays so while the kubelet is away, and the next run starts it', async () => {
    const { act, environment } = actingOn(world.lab.inventory)
    try {
      await sh('h1', 'systemctl stop kubelet')
      await act('kubernetes.stop', { host: 'h1', components: ['kube-apiserver', ...waiting] })
      expect(await runningOn('h1')).toEqual([])
      await sh('h1', 'systemctl start kubelet')
    } finally {
      await environment.close()
    }
    const run = await world.start('kubernetes-restore', { cluster: 'demo', stable: '1s' })
    expect((await run.result()).outputs).toMatchObject({ way: 'none', apiServers: planes, unknownPods: [] })
    expect(await runningOn('h1')).toHaveLength(3)
    expect(await sh('h1', 'ls /etc/kubernetes/quorate')).toBe('')
  })

  /** Corrupts a member's data, so that its kubelet keeps restarting it. */
  async function breakEtcd(host: string): Promise<void> {
    await world.lab.stopEtcd(host)
    await world.lab.corruptData(host)
    await sh(host, `mv ${folder}/../etcd.yaml.stopped ${folder}/etcd.yaml`)
  }

  test('a survivor brings every control plane back, although the worker is killed at every step', async () => {
    const writer = startApiWriter(world.lab)
    try {
      await moreWrites(writer)
      await breakEtcd('h1')
      await moreWrites(writer)
      await breakEtcd('h2')
      await untilLeaderless(world)
      const run = await world.start('kubernetes-restore', { cluster: 'demo', way: 'survivor', stable: '1s' })
      expect(await approve(run)).toMatch(/control plane (stops|will be stopped) on h1, h2, h3/)
      expect(await repeatedByKills(world, run)).toEqual([])
      await moreWrites(writer, 20)
    } finally {
      await writer.stop()
    }
    expect((await writer.verify(endpointOn('h1'))).lost).toEqual([])
    for (const host of planes) expect(await runningOn(host)).toHaveLength(3)
    await untilSound(world, 3)
  })

  let survivor = ''
  let lost: readonly string[] = []

  test('two of three hosts are lost, and a snapshot brings the control plane back', async () => {
    await runPod('h1', 'known')
    await api('h1').ask('POST', configMaps, { metadata: { name: 'deleted' } })
    const { outputs: backup } = await (await world.start('etcd-backup', { cluster: 'demo' })).result()
    survivor = textOf(backup['host'])
    lost = planes.filter((host) => host !== survivor)
    const client = api(survivor)
    await runPod(survivor, 'later')
    await client.ask('POST', configMaps, { metadata: { name: 'later' } })
    expect(await client.ask('DELETE', `${configMaps}/deleted`)).toMatchObject({ status: 200 })
    const writer = startApiWriter(world.lab, [survivor])
    await moreWrites(writer)
    await Promise.all(lost.map((host) => world.lab.flush(host)))
    await Promise.all(lost.map((host) => world.lab.kill(host)))
    await untilLeaderless(world)
    const acknowledged = new Map(writer.acknowledged())

    const inputs = { cluster: 'demo', way: 'snapshot', acknowledgeUnreachable: lost, stable: '1s' }
    const run = await world.start('kubernetes-restore', inputs)
    const question = await approve(run)
    expect(question).toMatch(new RegExp(`control plane (stops|will be stopped) on ${survivor}`))
    expect(question).toMatch(/members will be .*h4 on h4.*The margin is 0.*No API server runs on h4/s)
    const { outputs } = await run.result()
    await moreWrites(writer, 20)
    await writer.stop()

    const revision = Number(backup['revision'])
    expect(outputs).toMatchObject({
      way: 'snapshot',
      restoredRevision: revision,
      apiServers: [survivor],
      lostObjects: expect.arrayContaining([
        { kind: 'pods', name: 'default/later', now: 'gone' },
        { kind: 'configmaps', name: 'default/later', now: 'gone' },
      ]),
      unknownPods: [expect.objectContaining({ host: 'h4', namespace: 'default', name: 'later' })],
      revivedObjects: [{ kind: 'configmaps', name: 'default/deleted' }],
      notKnown: [`More may have been lost: the data on ${lost.join(', ')} could not be read.`],
      otherNodes: [],
      margin: 0,
      missingMembers: [lost[1]],
      members: expect.arrayContaining([`${survivor} on ${survivor}`, 'h4 on h4']),
    })
    const { lost: missing } = await writer.verify(endpointOn(survivor))
    expect(missing).toHaveLength(revisionsAbove(acknowledged, revision).length)
    expect(await client.ask('GET', `${pods}/later`)).toMatchObject({ status: 404 })
    expect(await client.ask('GET', `${pods}/known`)).toMatchObject({ status: 200 })
    expect(await runningOn(survivor)).toHaveLength(3)
    const { uid } = (outputs['unknownPods'] as readonly { readonly uid: string }[])[0] ?? { uid: 'none' }
    const look = `cat /proc/[0-9]*/mountinfo 2>/dev/null | grep -q ${uid} || echo gone`
    await soon('the kubelet to end the unknown pod', async () => (await sh('h4', look)) === 'gone')
  })

  test('both lost hosts return, are fenced by the worker and become spares', async () => {
    await Promise.all(lost.map((host) => world.lab.boot(host)))
    await untilFenced(world, lost)
    const { outputs } = await (await world.start('etcd-fence-returned', { cluster: 'demo' })).result()
    expect(outputs).toMatchObject({ fenced: expect.arrayContaining([...lost]), away: [] })
    for (const host of lost) expect(await sh(host, 'pidof etcd || echo none')).toBe('none')
    await untilSound(world, 2)
  })

  test("root's files in a directory of another user are restored, also on a spare that had an older etcd", async () => {
    for (const host of lost)
      await sh(host, `sed -i 's/\\(image: .*:\\).*/\\13.4.1-0/' /etc/kubernetes/quorate/etcd.yaml`)
    await sh(survivor, 'chown nobody /var/lib/etcd')
    await api(survivor).ask('POST', configMaps, { metadata: { name: 'last' } })
    await world.lab.kill('h4')
    await untilLeaderless(world)
    const inputs = { cluster: 'demo', way: 'survivor', acknowledgeUnreachable: ['h4'], stable: '1s' }
    const run = await world.start('kubernetes-restore', inputs)
    await approve(run)
    const { outputs } = await run.result()
    expect(outputs).toMatchObject({ way: 'survivor', lostObjects: [], revivedObjects: [], otherNodes: [] })
    await untilSound(world, 2)
    const spare = Object.values(whoIsWhere(world).hosts).find((host) => host !== survivor) ?? ''
    expect(lost).toContain(spare)
    expect(await sh(spare, `grep image: ${folder}/etcd.yaml`)).toContain(world.lab.version)
    expect(await api(survivor).ask('GET', `${configMaps}/last`)).toMatchObject({ status: 200 })
  })
})
