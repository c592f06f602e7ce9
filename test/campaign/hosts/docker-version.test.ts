import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import type { HostsLab } from '../../../lab/hosts/handle.ts'
import { startHostsLab } from '../../../lab/hosts/lab.ts'
import { type Acting, actingOn } from '../../hosts/acting.ts'
import { describeOnHosts, shell, versionOf } from '../../hosts/world.ts'

describeOnHosts('the version on a host is that of the etcd that its service starts', () => {
  let lab: HostsLab
  let acting: Acting
  let root: string
  let [old, present] = ['', '']

  beforeAll(async () => {
    root = mkdtempSync(join(tmpdir(), 'quorate-docker-version-'))
    lab = await startHostsLab({
      directory: join(root, 'lab'),
      spares: 1,
      extras: ['docker'],
      versions: ['3.5'],
    })
    acting = actingOn(lab.inventory)
    old = versionOf(lab, '3.5')
    present = lab.version
    await shell(lab, 'dk', `tar -C /opt/etcd/${old} -c . | docker import - etcd:${old}`)
  })

  afterAll(async () => {
    await acting?.environment.close()
    await lab?.stop()
    rmSync(root, { recursive: true, force: true })
  })

  const create = (image: string, more = '') =>
    shell(
      lab,
      'dk',
      `docker rm etcd && docker create --name etcd --network host -v /var/lib/etcd:/var/lib/etcd -v /etc/etcd:/etc/etcd:ro ${more} etcd:${image} /etcd --config-file /etc/etcd/etcd.yaml`,
    )
  const check = (host: string, matching = true) =>
    acting.act('etcd.destination.check', { member: 'etcd-2', host, matching })
  const refused = { details: [{ kind: 'refused' }] }

  test('an old image is refused, although binDir has the right version', async () => {
    await create(old)
    expect(await check('dk')).toMatchObject({ ok: false, version: old, otherVersion: false })
    expect(await check('dk', false)).toMatchObject({ ok: false, version: old })
    await expect(acting.act('etcd.binary.match', { host: 'dk', from: 'h2' })).rejects.toMatchObject(refused)
    await expect(acting.act('etcd.binary.switch', { host: 'dk', version: present })).rejects.toMatchObject(
      refused,
    )
    expect(await shell(lab, 'dk', 'docker ps --all --format {{.Names}}')).toBe('etcd')
  })

  test('a program that a volume brings counts instead of the one in the image', async () => {
    await create(old, `-v /opt/etcd/${present}/etcd:/etcd:ro`)
    expect(await check('dk')).toMatchObject({ problems: [], version: present })
  })

  test('the right image is accepted with old programs in binDir, also while it is fenced', async () => {
    await create(present)
    await shell(lab, 'dk', `ln -sfn /opt/etcd/${old} /opt/etcd/current`)
    await acting.act('service.disable', { host: 'dk' })
    expect(await check('dk')).toMatchObject({ problems: [], version: present, otherVersion: false })
  })

  test('a unit that names an old program outside of binDir is refused', async () => {
    const override = `[Service]\nExecStart=\nExecStart=/opt/etcd/${old}/etcd\n`
    await shell(lab, 'h4', 'mkdir -p /etc/systemd/system/etcd.service.d')
    await lab.writeFile('h4', '/etc/systemd/system/etcd.service.d/old.conf', override)
    await shell(lab, 'h4', 'systemctl daemon-reload')
    expect(await check('h4')).toMatchObject({ ok: false, version: old, otherVersion: false })
  })
})
