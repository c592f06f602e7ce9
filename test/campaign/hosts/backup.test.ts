import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { fill } from '../../../lab/writer.ts'
import { liveEndpoints, putBallast, textOf, whileWriting } from '../../support/world.ts'
import { describeOnHosts, type HostsWorld, startHostsWorld } from '../../hosts/world.ts'
import { untilSound } from '../../support/membership.ts'
import { failureMessage } from '../../hosts/decisions.ts'

/** Encrypted backups of a TLS cluster, stored on another host. */
let world: HostsWorld
const store = '/var/lib/backups'

describeOnHosts('etcd-backup and etcd-backup-drill', () => {
  beforeAll(async () => {
    world = await startHostsWorld({ version: '3.6', spares: 2 })
    await fill(await liveEndpoints(world), 500, 'fill/', world.tls)
    const identity = await sh('h4', 'age-keygen 2>/dev/null')
    const recipient = /public key: (age1\S+)/.exec(identity)?.[1] ?? ''
    writeFileSync(join(world.directory, 'identity.txt'), identity)
    const settings = `    backup: { host: h4, directory: ${store}, recipients: [${recipient}], identity: ${join(world.directory, 'identity.txt')}, keep: 2 }\n`
    const text = readFileSync(world.lab.inventory, 'utf8')
    writeFileSync(
      world.lab.inventory,
      text.replace(/^( +)demo:\n/m, (line) => `${line}${settings}`),
    )
  })
  afterAll(() => world?.close())

  const sh = async (host: string, script: string): Promise<string> => {
    const { code, stdout, stderr } = await world.lab.run(host, ['sh', '-c', script])
    if (code !== 0) throw new Error(`${script} on ${host}: ${stderr}`)
    return stdout
  }
  const run = async (runbook: string, inputs: object = {}) =>
    world.start(runbook, { cluster: 'demo', ...inputs })

  test('a backup is taken while a client writes, and `age` can decrypt it', async () => {
    const { result, lost } = await whileWriting(world, async () => (await run('etcd-backup')).result())
    expect(lost).toEqual([])
    const { path, sha256, host } = result.outputs
    expect(result.outputs).toMatchObject({ host: 'h4', encrypted: true, backups: 1 })
    expect(host).toBe('h4')
    expect(await sh('h4', `head -c 21 ${textOf(path)}`)).toBe('age-encryption.org/v1')
    const identity = readFileSync(join(world.directory, 'identity.txt'), 'utf8')
    await world.lab.writeFile('h4', '/root/identity', identity)
    expect(await sh('h4', `age -d -i /root/identity ${textOf(path)} | sha256sum | cut -c 1-64`)).toBe(
      `${textOf(sha256)}\n`,
    )
    expect(await sh('h4', `stat -c %a ${textOf(path)} ${store}`)).toBe('600\n700\n')
    for (const member of ['h1', 'h2', 'h3'])
      expect(
        await sh(member, 'find /var/lib/quorate/backups -type f ! -name "*.timeline" 2>/dev/null | wc -l'),
      ).toBe('0\n')
  })

  test('a drill restores the backup on a spare and removes its files there', async () => {
    const { outputs } = await (await run('etcd-backup-drill', { host: 'h4', maxAge: '1h' })).result()
    expect(outputs).toMatchObject({ sampled: 50, notCompared: [] })
    expect(Number(outputs['keys'])).toBeGreaterThan(500)
    expect(await sh('h4', 'pidof etcd || echo none')).toBe('none\n')
    expect(
      await sh(
        'h4',
        'find /var/lib/quorate/drill /var/lib/quorate/restore /var/lib/quorate/throwaway -type f 2>/dev/null | wc -l',
      ),
    ).toBe('0\n')
  })

  test('a drill fails if it skips a corrupt backup, and if that backup is requested', async () => {
    const { outputs: second } = await (await run('etcd-backup')).result()
    await sh(
      'h4',
      `printf 'not the backup' | dd of=${textOf(second['path'])} bs=1 seek=5000 conv=notrunc 2>/dev/null`,
    )
    expect(await failureMessage(await run('etcd-backup-drill', { host: 'h4' }))).toMatch(
      /The newest backup is damaged.*The drill restored \S+ on h4 instead/s,
    )
    const broken = await run('etcd-backup-drill', {
      host: 'h4',
      backupHost: 'h4',
      backupPath: textOf(second['path']),
    })
    expect(await failureMessage(broken)).toMatch(
      /Could not decrypt|does not match its manifest|was not read completely/,
    )
  })

  test('a backup fails if the disk of the store is full, and the older backups remain', async () => {
    const before = await sh('h4', `ls ${store}`)
    await world.lab.fillDisk('h4')
    try {
      expect(await failureMessage(await run('etcd-backup'))).toMatch(
        /Not enough free space on h4 for a snapshot .*: \/var\/lib has 0 B free, but 38\d MiB is needed/,
      )
    } finally {
      await world.lab.freeDisk('h4')
    }
    expect(await sh('h4', `ls ${store} | grep -v part`)).toBe(before)
    await (await run('etcd-backup')).result()
    expect(await sh('h4', `ls ${store} | grep -c part || true`)).toBe('0\n')
  })

  /** Waits for a matching process to start on any of the hosts, suspends it, and returns its host. */
  const suspendFirst = async (hosts: readonly string[], program: string): Promise<string> => {
    const first = await Promise.any(
      hosts.map((host) => sh(host, `${suspendScript} && echo ${host}`.replaceAll('PROGRAM', program))),
    )
    await Promise.all(hosts.map((host) => sh(host, 'touch /run/suspended')))
    return first.trim()
  }

  test('if the source member dies during a backup, the backup is taken from another member', async () => {
    const hosts = Object.values(world.lab.members)
    // The database is larger than all socket buffers, so the suspended etcdctl cannot have received it completely.
    await putBallast(world, 48 * 2 ** 20)
    const { result, lost } = await whileWriting(world, async () => {
      const suspended = suspendFirst(hosts, 'etcdctl.*snapshot save')
      const started = await run('etcd-backup')
      const source = await suspended
      await sh(source, `systemctl kill -s KILL etcd; systemctl stop etcd; ${resumeScript}`)
      return { source, outputs: (await started.result()).outputs }
    })
    expect(lost).toEqual([])
    const { source, outputs } = result
    expect(world.lab.members[textOf(outputs['from'])]).not.toBe(source)
    for (const host of hosts)
      expect(
        await sh(host, 'find /var/lib/quorate/backups -type f ! -name "*.timeline" 2>/dev/null | wc -l'),
      ).toBe('0\n')
    await world.lab.startEtcd(source)
    await untilSound(world, 3)
    const { outputs: drilled } = await (await run('etcd-backup-drill', { host: 'h5' })).result()
    expect(drilled['path']).toBe(outputs['path'])
  })

  test('if the host of a drill dies, the run fails, and no file of the backup remains on that host', async () => {
    const suspended = suspendFirst(['h5'], 'etcd --name drill')
    const started = await run('etcd-backup-drill', { host: 'h5' })
    await suspended
    expect(await sh('h5', 'find /var/lib/quorate/restore -name db')).not.toBe('')
    await world.lab.kill('h5')
    await world.lab.boot('h5')
    expect(await failureMessage(started)).toMatch(/h5.*(disappeared|restarted)/s)
    expect(
      await sh('h5', 'find /var/lib/quorate/restore /var/lib/quorate/throwaway -type f 2>/dev/null || true'),
    ).toBe('')
    await untilSound(world, 3)
  })
})

/**
 * Fails if no matching process appears within 50 s, or if another host had one first. Child processes are suspended
 * first, because the one that throttles the parent's writes would resume it.
 */
const suspendScript = `
end=$(($(date +%s) + 50))
while [ $(date +%s) -lt $end ]; do
  [ ! -e /run/suspended ] || exit 1
  p=$(pgrep -f '^[^ ]*/PROGRAM') && { pkill -STOP -P $p; kill -STOP $p; } && break
  sleep 0.01
done
[ -n "$p" ]`

/** Resumes the suspended etcdctl, which may have no children. */
const resumeScript = 'p=$(pidof etcdctl) && { pkill -CONT -P $p; kill -CONT $p; }'
