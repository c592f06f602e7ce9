import { X509Certificate } from 'node:crypto'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { parse } from 'yaml'
import { apiServerPort, configurationFile } from '../../../lab/hosts/kubeadm/kubeadm.ts'
import { hostAndPort } from '../../../lab/hosts/names.ts'
import { createKubernetesClient, type KubernetesClient } from '../../../lab/kubernetes-client.ts'
import { type Acting, actingOn } from '../../hosts/acting.ts'
import { approve, failureMessage } from '../../hosts/decisions.ts'
import { describeOnKubeadm, type HostsWorld, shell, startHostsWorld, versionOf } from '../../hosts/world.ts'
import { untilSound } from '../../support/membership.ts'
import { until } from '../../support/until.ts'
import { type Inputs } from '../../support/world.ts'

/**
 * A control plane as set up by newer kubeadm versions and installers such as kubespray, running under the lab's
 * kubelet: probes with a named port, metrics on the node's address, a short image name pinned by digest, binaries
 * outside sudo's PATH, and certificates with custom settings. Each test depends on the previous ones.
 */
describeOnKubeadm('a control plane of a later kubeadm', () => {
  let world: HostsWorld
  let acting: Acting
  let api: KubernetesClient
  const manifest = '/etc/kubernetes/manifests/etcd.yaml'
  const pki = '/etc/kubernetes/pki'
  const images = 'ctr --namespace k8s.io images'
  const sh = (host: string, script: string): Promise<string> => shell(world.lab, host, script)
  const run = (runbook: string, inputs: Inputs = {}) => world.start(runbook, { cluster: 'demo', ...inputs })
  const addressOf = (host: string): string => world.lab.host(host).address
  const official = (minor: string): string => `registry.k8s.io/etcd:${versionOf(world.lab, minor)}-0`
  const digestOf = (minor: string) =>
    sh('h1', `${images} ls name==${official(minor)} | awk 'NR == 2 { print $3 }'`)
  const containerOn = async (host: string) =>
    parse(await world.lab.readFile(host, manifest)).spec.containers[0]

  beforeAll(async () => {
    world = await startHostsWorld({ kubeadm: true, members: 1, spares: 1 })
    acting = actingOn(world.lab.inventory)
    api = createKubernetesClient(hostAndPort(addressOf('h1'), apiServerPort), world.lab.kubernetes?.tls)
    const [old, next] = [versionOf(world.lab, '3.5'), versionOf(world.lab, '3.6')]
    const digest = await digestOf('3.5')
    for (const host of ['h1', 'h2'])
      await sh(
        host,
        `set -e
        for program in ctr kubeadm; do at=$(command -v $program); [ $at = /usr/local/bin/$program ] || mv $at /usr/local/bin/; done
        echo 'Defaults secure_path=/sbin:/bin:/usr/sbin:/usr/bin' >/etc/sudoers.d/zz-rhel
        hash -r
        ${images} tag ${official('3.5')} docker.io/vendor/etcd@${digest}
        ${images} tag ${official('3.6')} docker.io/vendor/etcd:${next}-1`,
      )
    const later = (await world.lab.readFile('h1', manifest))
      .replace(/image: .*/, `image: vendor/etcd:${old}-3@${digest}`)
      .replace('http://127.0.0.1:2381', `http://${addressOf('h1')}:2381`)
      .replaceAll('host: 127.0.0.1', `host: ${addressOf('h1')}`)
      .replaceAll('port: 2381', 'port: probe-port')
      .replace(
        '    readinessProbe:',
        '    ports:\n    - containerPort: 2381\n      name: probe-port\n      protocol: TCP\n$&',
      )
    await acting.act('service.stop', { host: 'h1', alone: true })
    await world.lab.writeFile('h1', '/etc/kubernetes/quorate/etcd.yaml', later)
    await acting.act('service.start', { host: 'h1' })
    await untilProbesPass('h1', 2381)
  })
  afterAll(async () => {
    api?.close()
    await acting?.environment.close()
    await world?.close()
  })

  /** Waits until the kubelet reports that the pod from the current manifest has passed its probes. */
  async function untilProbesPass(host: string, port: number): Promise<void> {
    const { image } = await containerOn(host)
    const passes = async (): Promise<boolean> => {
      const answer = await api
        .ask('GET', `/api/v1/namespaces/kube-system/pods/etcd-${host}`)
        .catch(() => undefined)
      if (answer?.status !== 200) return false
      const { spec, status } = JSON.parse(answer.text)
      const [{ ports, image: runs }] = spec.containers
      return (
        runs === image && ports?.[0].containerPort === port && status.containerStatuses?.[0].ready === true
      )
    }
    await until(`the probes of etcd on ${host} to pass`, passes, 300_000, 500)
  }

  test('a backup takes its programs from a short, pinned image', async () => {
    await sh('h1', 'rm -rf /var/lib/quorate/etcd')
    expect((await (await run('etcd-backup')).result()).outputs).toMatchObject({ host: 'h1' })
  })

  test('nodes are listed with admin.conf, and without an administrator they are not known', async () => {
    await sh(
      'h1',
      `set -e; cd ${pki}; rm ../super-admin.conf
      openssl req -x509 -CA ca.crt -CAkey ca.key -key apiserver-kubelet-client.key -subj /CN=kube-apiserver-kubelet-client \
        -addext basicConstraints=critical,CA:FALSE -addext extendedKeyUsage=clientAuth -out apiserver-kubelet-client.crt`,
    )
    const nodes = (more: Inputs = {}) =>
      acting.act('kubernetes.pods.unknown', { host: 'h1', pods: [], looked: ['h1'], ...more })
    expect(await acting.act('kubernetes.inspect')).toMatchObject({ apiServersReady: true })
    expect(await nodes()).toEqual({ pods: [], nodes: ['h2'], why: '' })
    expect(await nodes({ lost: ['h2'] })).toMatchObject({ nodes: [], why: '' })
    expect(await nodes({ looked: [addressOf('h2')] })).toMatchObject({ nodes: ['h1'] })
    await sh('h1', 'mv /etc/kubernetes/admin.conf /root/')
    expect(await nodes()).toMatchObject({ why: expect.stringMatching(/Could not check.*admin\.conf.*403/) })
    await sh('h1', 'mv /root/admin.conf /etc/kubernetes/')
  })

  test('etcd-reconfigure does not take the listener of the probes away', async () => {
    const refused = await run('etcd-reconfigure', { settings: ['listen-metrics-urls='] })
    expect(await failureMessage(refused)).toMatch(/kubelet would keep killing etcd/)
  })

  test('the probes of a single member follow a new port, after consent to the downtime', async () => {
    const settings = [`listen-metrics-urls=http://${addressOf('h1')}:2391`]
    const changing = await run('etcd-reconfigure', { settings, backup: false, soak: '1s' })
    expect(await approve(changing)).toContain('only one member')
    await changing.result()
    await untilProbesPass('h1', 2391)
  })

  test("an upgrade takes the host's image of that version, and pins it", async () => {
    const version = versionOf(world.lab, '3.6')
    // The spare still has a member's manifest from before the upgrade.
    await sh('h2', 'mkdir -p /etc/kubernetes/quorate')
    const kept = (await world.lab.readFile('h1', manifest)).replaceAll(addressOf('h1'), addressOf('h2'))
    await world.lab.writeFile('h2', '/etc/kubernetes/quorate/etcd.yaml', kept)
    await acting.act('etcd.binary.stage', { version, hosts: ['h1', 'h2'] })
    await acting.act('service.stop', { host: 'h1', alone: true })
    await acting.act('etcd.binary.switch', { host: 'h1', version })
    await acting.act('service.start', { host: 'h1' })
    expect((await containerOn('h1')).image).toBe(`vendor/etcd:${version}-1@${await digestOf('3.6')}`)
    await untilProbesPass('h1', 2391)
  })

  test("a spare with an older manifest gets the members' image", async () => {
    const kept = '/etc/kubernetes/quorate/etcd.yaml'
    const { image } = await containerOn('h1')
    expect(await sh('h2', `grep image: ${kept}`)).not.toContain(image)
    await acting.act('etcd.config.write', { member: 'h2', host: 'h2', from: 'h1' }, 'spare')
    expect(await sh('h2', `grep image: ${kept}`)).toContain(image)
    await sh('h2', `rm -r ${kept} ${pki}/etcd`)
  })

  test("a new member's probes ask its own address, and its certificates are like the cluster's", async () => {
    const own = (await world.lab.readFile('h1', configurationFile))
      .replace('ECDSA-P256', 'RSA-3072\ncertificateValidityPeriod: 720h')
      .replace(
        '  local:\n',
        '$&    serverCertSANs: [etcd.example.org, 10.9.9.9]\n    peerCertSANs: [peers.example.org]\n',
      )
    await world.lab.writeFile('h1', '/root/own.yaml', own)
    await sh(
      'h1',
      `for one in server peer; do rm ${pki}/etcd/$one.*; kubeadm init phase certs etcd-$one --config /root/own.yaml || exit; done`,
    )
    await (await run('etcd-add-member', { name: 'h2', to: 'h2', stable: '1s', backup: false })).result()
    await untilSound(world, ['h1', 'h2'])
    await untilProbesPass('h2', 2391)
    expect((await containerOn('h2')).livenessProbe.httpGet).toMatchObject({
      host: addressOf('h2'),
      port: 'probe-port',
    })
    const read = async (name: string) =>
      new X509Certificate(await world.lab.readFile('h2', `${pki}/etcd/${name}.crt`))
    const [server, peer] = [await read('server'), await read('peer')]
    expect(server.publicKey.asymmetricKeyDetails?.modulusLength).toBe(3072)
    expect(Math.round((Date.parse(server.validTo) - Date.now()) / 86_400_000)).toBe(30)
    const has = (name: string) =>
      [server, peer].map(({ subjectAltName = '' }) => subjectAltName.includes(name))
    expect(['etcd.example.org', '10.9.9.9', 'peers.example.org', addressOf('h1'), 'DNS:h1'].map(has)).toEqual(
      [
        [true, false],
        [true, false],
        [false, true],
        [false, false],
        [false, false],
      ],
    )
  })

  test('a hostPath that differs from the inventory is an obstacle to a restore', async () => {
    const edited = (await world.lab.readFile('h2', manifest)).replace(
      ' path: /var/lib/etcd',
      ' path: /srv/etcd',
    )
    await sh('h2', 'systemctl stop kubelet')
    await world.lab.writeFile('h2', manifest, edited)
    expect(await acting.act('kubernetes.inspect', { etcd: true })).toMatchObject({
      obstacles: [
        expect.stringMatching(
          /on h2 stores etcd's data in \/srv\/etcd.* \/var\/lib\/etcd.*kubelet is not running/,
        ),
      ],
    })
  })
})
