import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { checkNextStart } from '../../../activities/etcd/diagnosis/start/next-start.ts'
import { createReadingContext } from '../../../activities/engine/execute/reading-context.ts'
import type { HostsLab } from '../../../lab/hosts/handle.ts'
import { startHostsLab } from '../../../lab/hosts/lab.ts'
import { type Acting, actingOn } from '../../hosts/acting.ts'
import { describeOnHosts, shell } from '../../hosts/world.ts'

const dropIns = '/etc/systemd/system/etcd.service.d'
const dropIn = (text: string, reload = 'systemctl daemon-reload') =>
  [
    `mkdir -p ${dropIns} && printf '[Service]\\n${text}\\n' >${dropIns}/ours.conf && ${reload}`,
    `rm ${dropIns}/ours.conf && systemctl daemon-reload`,
  ] as const
const away = (path: string) => [`mv ${path} ${path}.away`, `mv ${path}.away ${path}`] as const
const key = '/etc/etcd/pki/peer.key'

describeOnHosts('what breaks the next start of a member under systemd', () => {
  let lab: HostsLab
  let acting: Acting
  let root: string
  beforeAll(async () => {
    root = mkdtempSync(join(tmpdir(), 'quorate-next-'))
    lab = await startHostsLab({ directory: join(root, 'lab'), spares: 1, version: '3.6' })
    acting = actingOn(lab.inventory)
  })
  afterAll(async () => {
    await acting?.environment.close()
    await lab?.stop()
    rmSync(root, { recursive: true, force: true })
  })

  async function found(host: string) {
    const run = { id: 'run', key: 'run', runbook: 'test', hash: '' }
    const context = await createReadingContext(acting.environment, { run }, new AbortController().signal)
    return checkNextStart(context, { cluster: 'demo', host })
  }

  test('nothing does on a host as it was installed', async () => {
    expect(await found('h1')).toEqual([])
    expect(await acting.act('etcd.destination.check', { member: 'etcd-1', host: 'h4' })).toMatchObject({
      problems: [],
    })
    const inPlace = { member: 'etcd-1', host: 'h2', joining: true, replacing: true, matching: true }
    expect(await acting.act('etcd.destination.check', inPlace)).toMatchObject({ problems: [] })
  })

  test.each([
    ['force-new-cluster', 'ours.conf', ...dropIn('Environment=ETCD_FORCE_NEW_CLUSTER=true')],
    [
      'force-new-cluster',
      'ours.conf',
      ...dropIn('ExecStart=\\nExecStart=/opt/etcd/current/etcd --force-new-cluster'),
    ],
    [
      'force-new-cluster',
      'show-environment',
      'systemctl set-environment ETCD_FORCE_NEW_CLUSTER=true',
      'systemctl unset-environment ETCD_FORCE_NEW_CLUSTER',
    ],
    ['refused-setting', '--no-such', ...dropIn('ExecStart=\\nExecStart=/opt/etcd/current/etcd --no-such=1')],
    ['conflict', 'ETCD_NAME', ...dropIn('ExecStart=\\nExecStart=/opt/etcd/current/etcd --name etcd-1')],
    ['program', '/opt/none/etcd', ...dropIn('ExecStart=\\nExecStart=/opt/none/etcd')],
    ['service', 'changed after', ...dropIn('Nice=1', 'true')],
    ['service', 'user does not exist', ...dropIn('User=nobody-here')],
    ['config', '/etc/etcd/etcd.env', ...away('/etc/etcd/etcd.env')],
    ['certificate', 'is missing', ...away(key)],
    [
      'certificate',
      'is not readable',
      `cp -p ${key} /tmp/key && chown root: ${key} && chmod 600 ${key}`,
      `cp -p /tmp/key ${key}`,
    ],
    ['certificate', 'directory /etc/etcd to reach', 'chmod 700 /etc/etcd', 'chmod 755 /etc/etcd'],
    ['closed', 'directory /var/lib to reach', 'chmod 700 /var/lib', 'chmod 755 /var/lib'],
    [
      'certificate',
      'does not match its certificate',
      `cp -p ${key} /tmp/key && cat /etc/etcd/pki/server.key >${key}`,
      `cp -p /tmp/key ${key}`,
    ],
    [
      'permission',
      'snap/db',
      'chown root /var/lib/etcd/member/snap/db',
      'chown etcd /var/lib/etcd/member/snap/db',
    ],
  ])('%s is named (%s)', async (kind, words, cause, mend) => {
    await shell(lab, 'h1', cause)
    try {
      expect(await found('h1')).toContainEqual(
        expect.objectContaining({ kind, severity: 'breaks', problem: expect.stringContaining(words) }),
      )
    } finally {
      await shell(lab, 'h1', mend)
    }
  })

  test('a member moves and restarts when all is mended', async () => {
    await acting.act('service.restart', { host: 'h1' })
    await acting.move('etcd-1', 'h1', 'h4')
    expect(await found('h4')).toEqual([])
  })

  test('a fence is named, and a host that is off is unknown', async () => {
    expect(await found('h1')).toMatchObject([{ kind: 'fence' }])
    await lab.kill('h1')
    expect(await found('h1')).toMatchObject([{ kind: 'unread', severity: 'unknown' }])
  })
})
