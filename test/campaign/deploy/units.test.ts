import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import type { HostsLab } from '../../../lab/hosts/handle.ts'
import { startHostsLab } from '../../../lab/hosts/lab.ts'
import { packageRoot } from '../../../lab/layout.ts'
import { createBinaryFinder } from '../../../lab/programs/binaries.ts'
import { runCommand } from '../../../lab/programs/run-command.ts'
import { describeOnHosts } from '../../hosts/world.ts'
import { install, packInto } from '../../support/package.ts'
import { until } from '../../support/until.ts'

// The spare h4 runs Temporal and Quorate's services as described in docs/how-to/deploy.md. It has no internet access,
// so npm runs on this machine.
describeOnHosts('the systemd units', () => {
  const directory = mkdtempSync('/var/tmp/quorate-units-')
  const page = readFileSync(join(packageRoot(), 'docs/how-to/deploy.md'), 'utf8')
  const block = (language: string) => new RegExp(`\`\`\`${language}\n(.*?)\`\`\``, 's').exec(page)?.[1] ?? ''
  let lab: HostsLab
  const succeeds = async (script: string) => (await lab.run('h4', ['sh', '-ec', script])).code === 0
  async function shell(script: string, stdin: string | Buffer = ''): Promise<string> {
    const { code, stdout, stderr } = await lab.run('h4', ['sh', '-ec', script], { stdin, timeoutMs: 300_000 })
    if (code !== 0) throw new Error(`${script}: ${stdout}${stderr}`)
    return stdout.trim()
  }
  async function send(from: string, names: readonly string[], to: string): Promise<void> {
    await runCommand('tar', ['-cf', join(directory, 'sent.tar'), '-C', from, ...names], {
      timeoutMs: 120_000,
    })
    await shell(`tar -xP --no-same-owner -C ${to}`, readFileSync(join(directory, 'sent.tar')))
  }

  beforeAll(async () => {
    lab = await startHostsLab({ directory: join(directory, 'lab'), spares: 1 })
    const prefix = join(directory, 'prefix')
    await install(await packInto(directory), '--global', '--prefix', prefix)
    await send(prefix, ['bin', 'lib'], '/usr/local')
    for (const [name, path] of [
      ['node', process.execPath],
      ['temporal', (await createBinaryFinder().temporal()).path],
    ] as const)
      await shell(`cat >/usr/local/bin/${name}; chmod 755 /usr/local/bin/${name}`, readFileSync(path))
    await shell(
      block('sh')
        .replace(/^npm install.*/, '')
        .replace('"$(npm root --global)"', '/usr/local/lib/node_modules'),
    )
    await send(lab.directory, ['inventory.yaml', 'ssh', 'pki'], '/etc/quorate')
    await shell(
      'chown -R quorate /etc/quorate/*; cat >/etc/quorate/quorate.env',
      `${block('ini').replace('temporal.example.org', '127.0.0.1')}QUORATE_AUDIT_FLAGS=--name record.example.org\n`,
    )
  })
  afterAll(async () => {
    await lab?.stop()
    rmSync(directory, { recursive: true })
  })

  test('the worker waits for Temporal, runs a runbook, and stops cleanly', async () => {
    expect(await shell('systemd-analyze verify /etc/systemd/system/quorate-*.service 2>&1')).toBe('')
    await shell('systemctl enable --now quorate-worker')
    await until('a start without Temporal', () =>
      succeeds('journalctl -u quorate-worker | grep "Cannot reach Temporal"'),
    )
    await shell('systemd-run --setenv=HOME=/root temporal server start-dev --headless')
    await until('the worker', () => succeeds('curl -f 127.0.0.1:9464/readyz'))
    expect(await shell('ps -o user= -p "$(systemctl show -P MainPID quorate-worker)"')).toBe('quorate')
    expect(await shell('quorate run etcd-backup --cluster demo --json | tail -1')).toContain('"phase":"done"')
    await shell(
      'cd /; runuser -u quorate -- env QUORATE_SETTINGS=/etc/quorate/quorate.env quorate audit verify',
    )
    for (const unit of ['worker', 'console', 'audit', 'alerts', 'chat@matrix'])
      await shell(`systemd-analyze security --threshold=40 quorate-${unit}`)
    expect(await shell('systemctl stop quorate-worker; systemctl show -P Result quorate-worker')).toBe(
      'success',
    )
  })

  test('the record is served behind the login of the manual', async () => {
    const login = block('text').replace('HASH', () => '"${HASH}"')
    await shell('systemctl enable --now quorate-audit; cat >/etc/haproxy/record.cfg', login)
    await shell(`cd /etc/haproxy
      openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=record.example.org -keyout key -out crt; cat key crt >record.pem
      systemd-run --setenv=HASH="$(openssl passwd -6 secret)" haproxy -f /etc/haproxy/record.cfg`)
    const curl =
      'curl -s --cacert /etc/haproxy/crt --resolve record.example.org:443:127.0.0.1 https://record.example.org/'
    await until('the pages', () => succeeds(`${curl} -u ada:secret | grep etcd-backup`))
    expect(await shell(`${curl} -u ada:wrong -o /dev/null -w '%{http_code}'`)).toBe('401')
  })

  test('the receiver of alerts starts with its token', async () => {
    await shell(`openssl rand -hex 32 >/etc/quorate/alerts.token; chown quorate /etc/quorate/alerts.token
      systemctl enable --now quorate-alerts`)
    await until('the receiver', () => succeeds('curl -f 127.0.0.1:8235/healthz'))
    const post = `curl -s -H "Authorization: Bearer $(cat /etc/quorate/alerts.token)" -d '{"alerts":[]}' 127.0.0.1:8235/alerts`
    expect(await shell(post)).toBe('{"accepted":[],"ignored":[]}')
  })

  test('the bot starts with its settings, and keeps trying a server that does not answer', async () => {
    await shell(
      'cat >/etc/quorate/matrix.env',
      'QUORATE_MATRIX_SERVER=http://127.0.0.1:9\nQUORATE_MATRIX_TOKEN=abcdefgh\nQUORATE_MATRIX_ROOMS=!a:example.org\nQUORATE_POLICY=/etc/quorate/policy.yaml\n',
    )
    await shell(
      'cat >/etc/quorate/policy.yaml; systemctl enable --now quorate-chat@matrix',
      'roles: { operator: [ada] }\nchat: { operator: { may: [look], clusters: "*" } }\n',
    )
    const asked = 'journalctl -o cat -u quorate-chat@matrix | grep -m1 -A1 ^signers:'
    await until('the key of the bot', () => succeeds(asked))
    await shell(`${asked} >>/etc/quorate/policy.yaml`)
    await until('the bot', () =>
      succeeds('journalctl -u quorate-chat@matrix | grep "Matrix server .* is not responding"'),
    )
    expect(await shell('systemctl is-active quorate-chat@matrix')).toBe('active')
  })
})
