import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { apiServerPort } from '../../../lab/hosts/kubeadm/kubeadm.ts'
import { hostAndPort } from '../../../lab/hosts/names.ts'
import { createKubernetesClient, type KubernetesClient } from '../../../lab/kubernetes-client.ts'
import { condaProgram, provideConda } from '../../../lab/programs/conda-programs.ts'
import { approve } from '../../hosts/decisions.ts'
import { describeOnKubeadm, type HostsWorld, shell, startHostsWorld } from '../../hosts/world.ts'
import { until } from '../../support/until.ts'

type ApiObject = Record<'apiVersion' | 'kind', string> & { metadata: Record<string, string> }

const provider = { aescbc: { keys: [{ name: 'lab', secret: btoa('k'.repeat(32)) }] } }
const encryption = {
  apiVersion: 'apiserver.config.k8s.io/v1',
  kind: 'EncryptionConfiguration',
  resources: [
    {
      resources: ['namespaces', 'configmaps', 'persistentvolumeclaims', '*.apps'],
      providers: [provider, { identity: {} }],
    },
  ],
}

describeOnKubeadm('a namespace that is deleted under running controllers', () => {
  let world: HostsWorld
  let api: KubernetesClient
  const ask = async (method: string, path: string, body?: object) => {
    const { status, text } = await api.ask(method, path, body, 30_000)
    return { code: status, ...JSON.parse(text) }
  }

  beforeAll(async () => {
    expect(await provideConda('kubernetes-client', console.error)).toBeUndefined()
    world = await startHostsWorld({ kubeadm: true, controllers: true, spares: 0 })
    api = createKubernetesClient(
      hostAndPort(world.lab.host('h1').address, apiServerPort),
      world.lab.kubernetes?.tls,
    )
  })
  afterAll(async () => {
    api?.close()
    await world?.close()
  })

  async function encrypt(host: string): Promise<void> {
    const [file, flag] = ['/etc/kubernetes/pki/encryption.json', '--encryption-provider-config']
    await shell(world.lab, host, `echo '${JSON.stringify(encryption)}' >${file}`)
    const manifest = '/etc/kubernetes/manifests/kube-apiserver.yaml'
    await shell(
      world.lab,
      host,
      `sed 's|^    - kube-apiserver$|&\\n    - ${flag}=${file}|' ${manifest} >/root/new && mv /root/new ${manifest}`,
    )
    const own = createKubernetesClient(
      hostAndPort(world.lab.host(host).address, apiServerPort),
      world.lab.kubernetes?.tls,
    )
    const isBack = async () =>
      (await world.lab.run(host, ['pgrep', '-f', '--', flag])).code === 0 && own.ready()
    await until(`the API server on ${host}`, isBack, 300_000).finally(() => own.close())
  }

  /** Creates objects with owners, and returns a function that lists them. */
  async function populate(name: string): Promise<() => Promise<readonly string[]>> {
    const [core, apps] = [`/api/v1/namespaces/${name}`, `/apis/apps/v1/namespaces/${name}`]
    const ownedBy = ({ apiVersion, kind, metadata }: ApiObject) => [
      { apiVersion, kind, name: metadata.name, uid: metadata.uid },
    ]
    await ask('POST', '/api/v1/namespaces', { metadata: { name } })
    for (let number = 0; number < 10; number++) {
      const labels = { app: `web-${number}` }
      const template = {
        metadata: { labels },
        spec: { containers: [{ name: 'web', image: 'registry.invalid/none' }] },
      }
      const spec = { selector: { matchLabels: labels }, template }
      const deployment = await ask('POST', `${apps}/deployments`, { metadata: { name: labels.app }, spec })
      const metadata = { name: `z-${number}`, ownerReferences: ownedBy(deployment) }
      const map = await ask('POST', `${core}/configmaps`, { metadata })
      await ask('POST', `${core}/configmaps`, {
        metadata: { name: `a-${number}`, ownerReferences: ownedBy(map) },
      })
      const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
      await ask('POST', `${core}/persistentvolumeclaims`, { metadata, spec: claim })
    }
    const paths = [
      `${apps}/deployments`,
      `${apps}/replicasets`,
      ...['configmaps', 'persistentvolumeclaims', 'pods'].map((kind) => `${core}/${kind}`),
    ]
    return async () => {
      const lists = await Promise.all(paths.map((path) => ask('GET', path)))
      return lists.flatMap(({ kind, items }) =>
        items.map(
          ({ metadata }: ApiObject) =>
            `${kind} ${metadata.name} ${metadata.uid} ${metadata.deletionTimestamp ?? ''}`,
        ),
      )
    }
  }

  test.each(['plain', 'encrypted'])('is whole two minutes after its restore: %s', async (name) => {
    if (name === 'encrypted') for (const host of Object.values(world.lab.members)) await encrypt(host)
    const list = await populate(name)
    // Each Deployment gets a ReplicaSet and a pod, and the namespace gets the ConfigMap kube-root-ca.crt.
    await until('the controllers to add their objects', async () => (await list()).length === 61, 180_000)
    const before = await list()
    const kubeconfig = world.lab.kubernetes?.kubeconfig ?? ''
    await promisify(execFile)(condaProgram('kubernetes-client') ?? '', [
      '--kubeconfig',
      kubeconfig,
      'delete',
      'namespace',
      name,
    ])
    const { outputs } = await (await world.start('etcd-key-history', { cluster: 'demo' })).result()
    expect(outputs['bursts']).toContainEqual(
      expect.objectContaining({
        namespace: name,
        kinds: expect.objectContaining({ namespaces: 1, serviceaccounts: 1 }),
        inputs: { namespace: name, revision: expect.any(String) },
      }),
    )
    expect(outputs['notShown']).toContainEqual(expect.stringContaining('leases, Events'))

    const run = await world.start('etcd-restore-keys', { cluster: 'demo', namespace: name })
    expect(await approve(run)).toMatch(
      new RegExp(
        `The namespace ${name} was deleted.*kube-controller-manager will be stopped on h1, h2, h3`,
        's',
      ),
    )
    await run.result()
    const endMs = Date.now() + 120_000
    const isEncrypted = await shell(
      world.lab,
      'h1',
      'grep -c k8s:enc:aescbc /var/lib/etcd/member/snap/db || true',
    )
    expect(isEncrypted !== '0').toBe(name === 'encrypted')

    // This orphan shows that the garbage collector is running again.
    const maps = `/api/v1/namespaces/${name}/configmaps`
    const ownerReferences = [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'none', uid: crypto.randomUUID() }]
    expect(await ask('POST', maps, { metadata: { name: 'orphan', ownerReferences } })).toMatchObject({
      code: 201,
    })
    await until(
      'the orphan to be collected',
      async () => (await ask('GET', `${maps}/orphan`)).code === 404,
      180_000,
    )
    const twoMinutesOrLoss = async () => Date.now() > endMs || (await list()).join() !== before.join()
    await until('two minutes', twoMinutesOrLoss, 180_000)
    expect(await list()).toEqual(before)
    expect(await ask('GET', `/api/v1/namespaces/${name}`)).toMatchObject({ status: { phase: 'Active' } })
  })
})
