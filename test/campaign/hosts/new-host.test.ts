import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { shellScript } from '../../../activities/common/shell-script.ts'
import { compareWithInventory } from '../../../activities/etcd/diagnosis/report/check-inventory.ts'
import type { HostsLab } from '../../../lab/hosts/handle.ts'
import { startHostsLab } from '../../../lab/hosts/lab.ts'
import { type Acting, actingOn } from '../../hosts/acting.ts'
import { describeOnHosts, shell, versionOf } from '../../hosts/world.ts'
import { eventually } from '../../support/until.ts'

describeOnHosts('a host that receives a member', () => {
  let lab: HostsLab
  let acting: Acting
  let root: string
  beforeAll(async () => {
    root = mkdtempSync(join(tmpdir(), 'quorate-new-host-'))
    lab = await startHostsLab({ directory: join(root, 'lab'), version: '3.6', spares: 1, tls: false })
    acting = actingOn(lab.inventory)
  })
  afterAll(async () => {
    await acting?.environment.close()
    await lab?.stop()
    rmSync(root, { recursive: true, force: true })
  })

  const sh = (host: string, script: string) => shell(lab, host, `set -e; ${script}`)
  const upgradeScript = async (name: string, ...words: readonly string[]) =>
    expect(
      await lab.run('h4', ['sh', '-c', shellScript(`etcd/config/binaries/${name}.sh`), name, ...words]),
    ).toMatchObject({ code: 0 })

  test.each(['/usr/bin', '/bin'])(
    'binaries in %s are protected from packages, and the undo leaves nothing',
    async (bin) => {
      const state = () => sh('h4', 'readlink /bin; dpkg-divert --list "*etcd*"; find /usr/bin -name "etcd*"')
      const before = await state()
      for (const _attempt of [1, 2])
        await upgradeScript('switch', bin, `/opt/etcd/${versionOf(lab, '3.6')}`, 'run')
      expect(await sh('h4', `${bin}/etcd --version`)).toContain('3.6.')
      expect(await sh('h4', 'dpkg-divert --truename /usr/bin/etcd')).toBe('/usr/bin/etcd.quorate-packaged')
      for (const _attempt of [1, 2]) await upgradeScript('switch-back', bin, 'run')
      expect(await state()).toBe(before)
    },
  )

  test('etcd 3.6 without etcdutl differs from the inventory', async () => {
    await sh('h2', 'mv /opt/etcd/current/etcdutl /root')
    const { differences } = await compareWithInventory(acting.environment, 'demo')
    await sh('h2', 'mv /root/etcdutl /opt/etcd/current')
    expect(differences).toMatchObject([{ where: 'h2', expected: '/opt/etcd/current/etcdutl' }])
  })

  test('an unwritable log and a missing token key are named, and missing logs are created', async () => {
    const createKey =
      'mkdir -p /etc/etcd; openssl genrsa -out /etc/etcd/jwt.key; chown etcd /etc/etcd/jwt.key'
    await sh(
      'h1',
      `${createKey}; install -o etcd /dev/null /var/log/etcd.log; install -d -o etcd /var/log/more/etcd
       printf '%s\\n' ETCD_LOG_OUTPUTS=/var/log/etcd.log,/var/log/more/etcd/h1.log \\
         ETCD_AUTH_TOKEN=jwt,priv-key=/etc/etcd/jwt.key,sign-method=RS256 >>/etc/etcd/etcd.env
       systemctl restart etcd`,
    )
    const check = () => acting.act('etcd.destination.check', { member: 'etcd-1', host: 'h4' })
    await sh('h4', 'touch /var/log/etcd.log')
    expect(await check()).toMatchObject({
      problems: [
        expect.stringContaining('log file /var/log/etcd.log'),
        expect.stringContaining('/etc/etcd/jwt.key on h4'),
      ],
    })
    await sh('h4', `rm /var/log/etcd.log; ${createKey}`)
    expect(await check()).toMatchObject({ problems: [] })
    await acting.move('etcd-1', 'h1', 'h4')
    for (const log of ['etcd.log', 'more/etcd/h4.log'])
      await eventually(() => sh('h4', `grep -q 'ready to serve' /var/log/${log}`))
    expect(await sh('h4', 'stat -c %U /var/log /var/log/more/etcd')).toBe('root\netcd')
  })
})
