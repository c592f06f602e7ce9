import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { clusterNamed } from '../../../activities/common/look-up.ts'
import { layoutOn } from '../../../activities/etcd/access/client/look-up.ts'
import { timeMark } from '../../../activities/etcd/access/managers/commands.ts'
import { serviceManager } from '../../../activities/etcd/access/managers/manager.ts'
import { type Inspection, inspection } from '../../../activities/etcd/quorum/status/inspection.ts'
import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import type { HostsLab } from '../../../lab/hosts/handle.ts'
import { startHostsLab } from '../../../lab/hosts/lab.ts'
import { eventually } from '../../support/until.ts'
import { type Acting, actingOn, withDemo } from '../../hosts/acting.ts'
import { describeOnHosts } from '../../hosts/world.ts'
import type { Service } from '../../../dsl/etcd/layout.ts'

const member = 'etcd-1'

/** The same tests for each service manager. One member moves from host to host, so each of them starts it with real data. */
describeOnHosts('services on real hosts', () => {
  let lab: HostsLab
  let acting: Acting
  let root: string
  /** The member's current host. */
  let at = 'h1'
  /** Returns layouts that replace those of the inventory. */
  let layouts = (_etcd: Cluster['etcd']): Cluster['etcd'] => ({})

  beforeAll(async () => {
    root = mkdtempSync(join(tmpdir(), 'quorate-services-'))
    lab = await startHostsLab({
      directory: join(root, 'lab'),
      spares: 1,
      extras: ['docker', 'supervise', 'script'],
      // A unit in this directory cannot be masked, so the fence must work in another way.
      unitDirectory: '/etc/systemd/system',
    })
    acting = actingOn(lab.inventory, (inventory) =>
      withDemo(inventory, ({ etcd }) => ({ etcd: { ...etcd, ...layouts(etcd) } })),
    )
  })

  afterAll(async () => {
    await acting?.environment.close()
    await lab?.stop()
    rmSync(root, { recursive: true, force: true })
  })

  const act: Acting['act'] = (...asked) => acting.act(...asked)

  const healthy = (): Promise<Inspection> =>
    eventually(async () => {
      const seen = inspection.parse(await act('etcd.inspect', { at: { [member]: at }, hash: false }))
      expect(seen.members.map(({ healthy: well, why }) => well || why)).toEqual([true, true, true])
      return seen
    }, 60_000)

  const status = (host: string) => act('service.status', { host })

  async function move(to: string): Promise<void> {
    await acting.move(member, at, to)
    at = to
    await healthy()
  }

  const failed = (message: RegExp) => ({
    details: [{ kind: 'failed' }],
    message: expect.stringMatching(message),
  })

  const sh = (host: string, script: string) => lab.run(host, ['sh', '-c', script])

  describe.each<[string, string, Kind]>([
    [
      'systemd',
      'h4',
      {
        start: 'systemctl start etcd.service',
        crashing: 'echo ETCD_LOG_OUTPUTS=/nowhere/etcd.log >>/etc/etcd/etcd.env',
        repaired: 'sed -i /nowhere/d /etc/etcd/etcd.env',
        startsAtBoot: true,
        fence: 'up',
      },
    ],
    [
      'docker',
      'dk',
      {
        start: 'docker start etcd',
        crashing: 'chmod a-r /etc/etcd/etcd.yaml',
        repaired: 'chmod a+r /etc/etcd/etcd.yaml',
        startsAtBoot: true,
        fence: 'up',
      },
    ],
    [
      'supervise',
      'sv',
      {
        // `svc` always succeeds, so the script checks whether etcd is running.
        start: 'svc -u /etc/service/etcd; sleep 3; pidof etcd',
        crashing: 'mv /opt/etcd/current /opt/etcd/away',
        repaired: 'mv /opt/etcd/away /opt/etcd/current',
        startsAtBoot: true,
        fence: 'up',
      },
    ],
    [
      'script',
      'sc',
      {
        start: '/usr/local/sbin/etcd-start',
        crashing: 'mv /opt/etcd/current /opt/etcd/away',
        repaired: 'mv /opt/etcd/away /opt/etcd/current',
        startsAtBoot: false,
        fence: 'unknown',
      },
    ],
  ])('%s', (_manager, host, kind) => {
    test('a member moves to its host and runs', async () => {
      await move(host)
      expect(await status(host)).toMatchObject({
        state: 'running',
        stopped: false,
        clientPort: 'open',
        peerPort: 'open',
        dataDir: 'open',
        fence: kind.fence === 'up' ? 'down' : 'unknown',
      })
    })

    test('stops and starts etcd, and a second stop succeeds too', async () => {
      await act('service.stop', { host })
      expect(await status(host)).toMatchObject({ state: 'stopped', stopped: true, dataDir: 'closed' })
      await act('service.stop', { host })
      await act('service.start', { host })
      expect(await status(host)).toMatchObject({ state: 'running' })
      await healthy()
    })

    test('restarts etcd, whether it runs or not', async () => {
      await act('service.restart', { host })
      await healthy()
      await act('service.stop', { host })
      expect(await act('service.restart', { host })).toMatchObject({ state: 'running' })
      await healthy()
    })

    test('refuses to start a fenced etcd, by hand, by Quorate and after a reboot', async () => {
      await act('service.stop', { host })
      await act('service.disable', { host })
      await act('service.disable', { host })
      expect(await status(host)).toMatchObject({ state: 'stopped', fence: kind.fence })
      expect((await sh(host, kind.start)).code).not.toBe(0)
      await expect(act('service.start', { host })).rejects.toThrow(/etcd is fenced on|disabled on this host/)
      await lab.kill(host)
      await lab.boot(host)
      await eventually(async () => expect(await status(host)).toMatchObject({ fence: kind.fence }))
      expect(await status(host)).toMatchObject({ state: 'stopped', stopped: true })
      expect((await sh(host, kind.start)).code).not.toBe(0)
      await act('service.enable', { host })
      await act('service.enable', { host })
      await act('service.start', { host })
      await healthy()
    })

    test('starts etcd after a reboot, unless scripts run it', async () => {
      await lab.kill(host)
      await lab.boot(host)
      if (!kind.startsAtBoot) await act('service.start', { host })
      await healthy()
      expect(await status(host)).toMatchObject({ state: 'running', stopped: false })
    })

    test('reports an etcd that crashes repeatedly as failed', async () => {
      await act('service.stop', { host })
      await sh(host, kind.crashing)
      const starting = act('service.start', { host })
      await expect(starting).rejects.toMatchObject({ details: [{ kind: 'failed' }] })
      await expect(starting).rejects.toThrow(/keeps restarting it|etcd (is|was) not running|No such file/)
      expect(await status(host)).not.toMatchObject({ state: 'running' })
      await sh(host, kind.repaired)
      await act('service.stop', { host })
      await act('service.start', { host })
      await healthy()
    })

    test('the failure contains the error of etcd', async () => {
      await act('service.stop', { host })
      await sh(
        host,
        'mv /etc/etcd/pki/peer.key /etc/etcd/pki/away.key; cp /etc/etcd/pki/server.key /etc/etcd/pki/peer.key; chown etcd:etcd /etc/etcd/pki/peer.key',
      )
      await expect(act('service.start', { host })).rejects.toThrow(/does not match its certificate/)
      // Only etcd itself detects that this PEM block is not a key.
      const block = '-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----'
      await sh(host, `echo '${block}' >/etc/etcd/pki/peer.key`)
      const starting = act('service.start', { host })
      if (host === 'sv') await expect(starting).rejects.toThrow(/crashed/)
      else await expect(starting).rejects.toThrow(/failed to parse private key/)
      await sh(host, 'mv /etc/etcd/pki/away.key /etc/etcd/pki/peer.key')
      await act('service.stop', { host })
      // The log of the next start must not include that failure.
      const { service } = layoutOn(clusterNamed(await acting.environment.inventory(), 'demo'), host)
      const { log, logMark = timeMark } = serviceManager(service)
      const mark = (await lab.run(host, logMark)).stdout.trim()
      const since = await lab.run(host, log?.({ lines: 1000, mark }) ?? ['true'])
      expect(since.stdout).not.toMatch(/parse private key|ExitCode/)
      await act('service.start', { host })
      await healthy()
    })
  })

  test('the configuration can be the flags of a unit', async () => {
    const path = '/etc/systemd/system/etcd-by-flags.service'
    const head = '[Unit]\nDescription=etcd by flags\n\n[Service]\nType=notify\nUser=etcd\n'
    const start = 'ExecStart=/opt/etcd/current/etcd \\\n  --log-level=warn\nRestart=on-failure\n'
    await lab.writeFile('h1', path, `${head}${start}\n[Install]\nWantedBy=multi-user.target\n`)
    layouts = ({ h1 }) => {
      if (!h1) throw new Error('no h1')
      const service = { manager: 'systemd', unit: 'etcd-by-flags.service' } as const
      return { h1: { ...h1, service, config: { format: 'unit', path } } }
    }
    const from = at
    await move('h1')
    const unit = await lab.readFile('h1', path)
    expect(unit).toContain(`${head}ExecStart=/opt/etcd/current/etcd \\\n  --log-level=warn \\\n`)
    expect(unit).toContain(` \\\n  --peer-key-file=/etc/etcd/pki/peer.key`)
    expect(unit).toContain(` \\\n  --name=${member}`)
    await act('etcd.config.set', {
      host: 'h1',
      settings: { 'quota-backend-bytes': '4294967296', 'log-level': '' },
    })
    await act('service.stop', { host: 'h1' })
    await act('service.start', { host: 'h1' })
    await healthy()
    const { stdout } = await sh('h1', "tr '\\0' ' ' </proc/$(pidof etcd)/cmdline")
    expect(stdout).toContain('--quota-backend-bytes=4294967296')
    expect(stdout).not.toContain('--log-level')
    expect(await act('etcd.config.restore', { host: 'h1' })).toMatchObject({ path })
    expect(from).not.toBe('h1')
  })

  test('a missing service is an error, and not a stopped one', async () => {
    layouts = (etcd) =>
      Object.fromEntries(
        Object.entries(etcd).map(([host, layout]) => [
          host,
          { ...layout, service: wrongService(layout.service) },
        ]),
      )
    for (const [host, message] of Object.entries({
      h4: /systemd unit wrong\.service not found/,
      dk: /wrong/,
      sv: /unable to chdir|file does not exist/,
    }))
      await expect(status(host)).rejects.toMatchObject(failed(message))
  })
})

function wrongService(service: Service): Service {
  switch (service.manager) {
    case 'systemd':
      return { ...service, unit: 'wrong.service' }
    case 'docker':
      return { ...service, container: 'wrong' }
    case 'supervise':
      return { ...service, directory: '/etc/service/wrong' }
    case 'static-pod':
      return { ...service, manifest: '/etc/kubernetes/manifests/wrong.yaml' }
    case 'script':
      return service
  }
}

interface Kind {
  /** A script that starts etcd manually. It fails if etcd is fenced. */
  readonly start: string
  /** A script that makes etcd crash, and one that repairs it. */
  readonly crashing: string
  readonly repaired: string
  readonly startsAtBoot: boolean
  readonly fence: 'up' | 'unknown'
}
