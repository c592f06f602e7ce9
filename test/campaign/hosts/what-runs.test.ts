import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { readMember, readSettings } from '../../../activities/etcd/config/files/settings-on-host.ts'
import { clusterNamed } from '../../../activities/common/look-up.ts'
import { layoutOn } from '../../../activities/etcd/access/client/look-up.ts'
import type { Json } from '../../../dsl/program/program.ts'
import type { HostsLab } from '../../../lab/hosts/handle.ts'
import { startHostsLab } from '../../../lab/hosts/lab.ts'
import { type Acting, actingOn, withDemo } from '../../hosts/acting.ts'
import { describeOnHosts } from '../../hosts/world.ts'
import type { EtcdConfig } from '../../../dsl/etcd/layout.ts'

const file = '/etc/etcd/etcd.env'
const dropIn = '/etc/systemd/system/etcd.service.d/10-ours.conf'

/** Before a change, Quorate compares the settings of the running etcd with its files, flags and variables. */
describeOnHosts('settings of etcd in several places', () => {
  let lab: HostsLab
  let acting: Acting
  let root: string
  /** Replaces the `config` of h1 in the inventory. */
  let config: EtcdConfig | undefined
  beforeAll(async () => {
    root = mkdtempSync(join(tmpdir(), 'quorate-runs-'))
    lab = await startHostsLab({
      directory: join(root, 'lab'),
      members: 2,
      spares: 1,
      version: '3.6',
      versions: ['3.7'],
      environment: {
        ETCD_PROXY: 'off',
        ETCD_IMAGE: 'etcd:3',
        ETCD_UNSUPPORTED_ARCH: 'arm64',
        ETCD_EXPERIMENTAL_WATCH_PROGRESS_NOTIFY_INTERVAL: '5s',
      },
    })
    acting = actingOn(lab.inventory, (inventory) =>
      withDemo(inventory, (demo) => ({
        etcd: { ...demo.etcd, h1: { ...layoutOn(demo, 'h1'), ...(config && { config }) } },
      })),
    )
  })
  afterAll(async () => {
    await acting?.environment.close()
    await lab?.stop()
    rmSync(root, { recursive: true, force: true })
  })

  const act: Acting['act'] = (...asked) => acting.act(...asked)
  const problems = async (action: string, input: Readonly<Record<string, Json>>) =>
    (await act(action, input)) as { readonly problems: readonly string[] }
  const checkMove = () => problems('etcd.destination.check', { member: 'etcd-1', host: 'h3' })

  async function onHost(name: string) {
    const inventory = await acting.environment.inventory()
    return {
      host: acting.environment.hosts(inventory).host(name),
      layout: layoutOn(clusterNamed(inventory, 'demo'), name),
    }
  }

  async function writeDropIn(text: string) {
    await lab.run('h3', ['mkdir', '-p', '/etc/systemd/system/etcd.service.d'])
    await lab.writeFile('h3', dropIn, text)
    await lab.run('h3', ['systemctl', 'daemon-reload'])
  }

  test('a file that changed since the start of etcd is a problem for every change', async () => {
    const { host, layout } = await onHost('h1')
    expect((await readMember(host, layout)).differences).toEqual([])
    expect(await checkMove()).toMatchObject({ problems: [] })
    const before = await lab.readFile('h1', file)
    await lab.writeFile('h1', file, `${before}ETCD_QUOTA_BACKEND_BYTES=4294967296 \n`)
    const why = expect.stringMatching(
      /^etcd on h1 is running without quota-backend-bytes, but .* specifies 4294967296/,
    )
    expect((await checkMove()).problems).toEqual([why])
    const change = { settings: ['snapshot-count=5000'] }
    expect((await problems('etcd.reconfigure.check', change)).problems).toEqual([why])
    await lab.writeFile('h1', file, before)
  })

  test('an ignored variable is no problem, but a warning names its new name', async () => {
    const next = lab.versions.find((each) => each.startsWith('3.7')) ?? ''
    await act('etcd.settings.try', { host: 'h1', settings: { 'snapshot-count': '5000' } })
    const check = (await act('etcd.upgrade.check', { version: next })) as {
      readonly warnings: string[]
      readonly problems: string[]
    }
    expect(check.problems.filter((each) => each.includes('does not accept'))).toEqual([])
    expect(check.warnings.filter((each) => each.includes('ignores'))).toEqual([
      expect.stringMatching(/^On h1, .*Use --watch-progress-notify-interval=5s instead\.$/),
      expect.stringMatching(/^On h2, /),
    ])
  })

  test('new settings in a YAML file are tested with etcd itself', async () => {
    config = { format: 'yaml', path: '/etc/etcd/etcd.yaml' }
    const tls = 'cert-file: /etc/etcd/pki/server.crt, key-file: /etc/etcd/pki/server.key'
    await lab.writeFile(
      'h1',
      config.path,
      `name: etcd-1\nclient-transport-security: { ${tls} }\npeer-transport-security: { ${tls} }\n`,
    )
    const tried = (settings: Readonly<Record<string, string>>) =>
      act('etcd.settings.try', { host: 'h1', settings })
    await tried({ 'peer-cert-allowed-cn': 'a,b', 'grpc-keepalive-interval': '1h', 'snapshot-count': '5000' })
    await expect(tried({ 'snapshot-count': 'many' })).rejects.toThrow(
      /does not start with these settings.*unmarshal/s,
    )
    await expect(tried({ 'client-crl-file': '/x' })).rejects.toThrow(
      /no equivalent in etcd's configuration file/,
    )
    const { problems: said } = await problems('etcd.reconfigure.check', { settings: ['client-crl-file=/x'] })
    expect(said.join(' ')).toMatch(
      /h1 is running without --config-file.*client-crl-file cannot be set .*no equivalent in etcd's configuration file/,
    )
    config = undefined
  })

  test('a flag in the unit is not also written into the file', async () => {
    const start = '[Service]\nExecStart=\nExecStart=/opt/etcd/current/etcd --data-dir='
    await writeDropIn(`${start}/elsewhere\n`)
    expect((await checkMove()).problems).toEqual([
      expect.stringMatching(
        /^etcd on h3 already gets data-dir on its command line, and will refuse to start/,
      ),
    ])
    await writeDropIn(`${start}/var/lib/etcd\n`)
    expect((await checkMove()).problems).toEqual([])
    await act('etcd.config.write', { member: 'etcd-1', from: 'h1', host: 'h3' })
    const written = await lab.readFile('h3', file)
    expect(written).toMatch(/^ETCD_NAME=etcd-1$/m)
    expect(written).not.toMatch(/DATA_DIR/)
    await act('etcd.config.restore', { host: 'h3' })
  })

  test('an address that the new host does not have is a problem for a move', async () => {
    await lab.writeFile('h3', file, 'ETCD_LISTEN_CLIENT_URLS=https://192.0.2.1:2379,https://127.0.0.1:2379\n')
    expect((await checkMove()).problems).toEqual([
      expect.stringMatching(/^etcd on h3 cannot listen on 192\.0\.2\.1:2379 .*assign/),
    ])
    await lab.run('h3', ['rm', file])
  })

  test('specifiers such as %H in a unit are replaced by their values on the host', async () => {
    const { host, layout } = await onHost('h3')
    const path = '/etc/systemd/system/other.service'
    await lab.writeFile('h3', path, '[Service]\nEnvironment=ETCD_NAME=%H-%p\nExecStart=/bin/etcd\n')
    const settings = await readSettings(host, { ...layout, config: { format: 'unit', path } })
    const { stdout } = await lab.run('h3', ['uname', '-n'])
    expect(settings?.get('name')).toBe(`${stdout.trim()}-etcd`)
  })
})
