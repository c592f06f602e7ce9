import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import type { Browser, Page } from 'playwright-core'
import type { DoctorFinding } from '../../../cli/doctor/finding.ts'
import { packageRoot } from '../../../lab/layout.ts'
import { describeOnHosts } from '../../hosts/world.ts'
import { launchBrowser } from '../../support/browser.ts'
import { eventually } from '../../support/until.ts'
import { startSite } from './site.ts'

const commandsIn = (page: string) =>
  [...readFileSync(join(packageRoot(), `docs/how-to/${page}.md`), 'utf8').matchAll(/```sh\n(.*?)```/gs)].map(
    ([, script]) => script,
  )

describeOnHosts('a production installation', () => {
  const directory = mkdtempSync('/var/tmp/quorate-install-')
  let site: Awaited<ReturnType<typeof startSite>>
  let browser: Browser
  beforeAll(async () => {
    site = await startSite(directory)
    browser = await launchBrowser()
  }, 3_600_000)
  afterAll(async () => {
    await browser?.close()
    await site?.lab.stop()
    rmSync(directory, { recursive: true })
  })

  const sh = (script: string) => site.on('h5', script)
  const as = (name: string) => `QUORATE_SETTINGS=/etc/quorate/operators/${name}/settings.env quorate`
  const button = (page: Page, name: string | RegExp) => page.getByRole('button', { name })
  async function doctor(state: DoctorFinding['state']): Promise<string> {
    const { findings } = JSON.parse((await site.attempt('h5', 'quorate doctor --json --host h1')).stdout)
    return (findings as DoctorFinding[]).flatMap((one) => (one.state === state ? one.text : [])).join('\n')
  }
  async function logIn(name: string, url: string): Promise<Page> {
    const context = await browser.newContext({ ignoreHTTPSErrors: true })
    await context.route(
      (to) => !site.lab.hosts.some(({ address }) => address === to.hostname),
      (route) => route.abort(),
    )
    const page = await context.newPage()
    page.setDefaultTimeout(90_000)
    await page.goto(url)
    await page.fill('#username', name)
    await page.fill('#password', 'test')
    await page.click('#kc-login')
    await page.waitForURL((to) => to.href.startsWith(site.url))
    return page
  }

  test('the manual leads to a restart that is started and approved in the browser', async () => {
    const blocks = commandsIn('install')
    expect(blocks.join('').match(/^\S/gm)?.length).toBeLessThanOrEqual(10)
    await sh(
      (blocks[1] ?? 'false')
        .replace('https://quorate.example.org', `${site.url} --ca login.crt`)
        .replace('https://login.example.org', site.provider),
    )
    await eventually(() => sh('quorate backups demo | grep "^demo .*[.]db"'), 120_000)
    const started = () => site.on('h1', 'systemctl show -P InvocationID etcd')
    const before = await started()
    const ada = await logIn('ada', `${site.url}/runbooks/etcd-rolling-restart`)
    await button(ada, 'Plan').click()
    await button(ada, /^Start/).click()
    const grace = await logIn('grace', `${site.url}/waiting`)
    await button(grace, 'Approve').click()
    await ada.locator('.badge.good').waitFor({ timeout: 300_000 })
    expect(await started()).not.toBe(before)
    for (const path of ['/', '/clusters/demo', '/recoveries', '/runs'])
      expect((await grace.goto(site.url + path))?.status()).toBe(200)
    await button(ada, /^Log out/).click()
    await ada.getByText('You are logged out').first().waitFor()
    await ada.goto(site.url)
    await ada.locator('#password').waitFor()
  })

  test('a second name cannot approve, and a refused login shows what was received', async () => {
    expect((await site.attempt('h5', `${as('ada')} run etcd-rolling-restart -c demo --wait`)).code).toBe(3)
    const again = await logIn('ada.lovelace', `${site.url}/waiting`)
    await button(again, 'Approve').click()
    await again.getByText('may be the same person').waitFor()
    expect(await doctor('warning')).toContain('does not list ada.lovelace')
    await sh(`${as('grace')} cancel "$(quorate runs --open | grep -o 'etcd-rolling-restart-[^ ]*')"`)
    expect(await (await logIn('eve', site.url)).innerText('main')).toMatch(/eve is not.*\/sales/)
  })

  test('Temporal needs a certificate of this installation, and its UI the login', async () => {
    await sh('openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=ada -keyout other.key -out other.crt')
    for (const stem of ['/root/other', '/etc/quorate/proxy/tls']) {
      const other = `TEMPORAL_TLS_CLIENT_CERT_PATH=${stem}.crt TEMPORAL_TLS_CLIENT_KEY_PATH=${stem}.key`
      expect((await site.attempt('h5', `${other} ${as('ada')} runs`)).code).toBe(4)
    }
    const api = `${site.url}:8443/api/v1/namespaces/default/workflows`
    expect(await sh(`curl -ks -w '%{http_code}' ${api}`)).toBe('303')
    expect((await site.attempt('h5', 'runuser -u nobody -- curl 127.0.0.1:8233')).code).toBe(7)
    const auditor = await logIn('104711', `${site.url}:8443/namespaces/default/workflows`)
    await auditor.getByText('etcd-rolling-restart').first().waitFor()
    expect(
      await auditor.evaluate(`fetch('${api}/any/terminate', { method: 'POST' }).then((one) => one.text())`),
    ).toContain('"decide"')
    await auditor.close()
  })

  test('repeating it adds an operator and services, renews a certificate, and keeps everything else', async () => {
    await sh(`cd /etc/quorate; echo '# mine' >>policy.yaml
      openssl x509 -in console/tls.crt -CA authority/ca.crt -CAkey authority/ca.key -set_serial 1 -days 20 -out /root/soon; cat /root/soon >console/tls.crt
      find . -type f ! -name '*.started' | sort | xargs sha256sum >/root/sums`)
    expect(await doctor('warning')).toContain('console/tls.crt expires')
    await sh(
      `quorate install --operators carol --with alerts,matrix; ${as('carol')} run etcd-backup -c demo --wait`,
    )
    expect(
      await sh(
        'cd /etc/quorate; grep -q mine policy.yaml; sha256sum -c --quiet /root/sums | cut -d: -f1 | xargs',
      ),
    ).toBe('./console/tls.crt ./install.json ./policy.yaml')
    await sh('openssl x509 -checkend 31000000 -in /etc/quorate/console/tls.crt')
    await eventually(() =>
      sh(
        `. /etc/quorate/alerts/settings.env; curl -fk -H "Authorization: Bearer $QUORATE_ALERTS_TOKEN" -d '{"alerts":[]}' ${site.url}/alerts`,
      ),
    )
  })

  test.each(['worker', 'console', 'alerts', 'chat', 'temporal', 'ui', 'proxy'])(
    'the user of %s reads only its own keys, and writes the audit log only if it must',
    async (name) => {
      const user = `runuser -u "$(systemctl show -P User quorate-${name})" --`
      const readable = `for file in $(find /etc/quorate -mindepth 2 -type f); do if ${user} head -c1 $file >/dev/null; then dirname $file; fi; done | sort -u`
      expect(await sh(readable)).toBe(`/etc/quorate/${name}`)
      const may = async (sql: string) =>
        (
          await site.attempt(
            'h5',
            `cd /; ${user} sh -c '. /etc/quorate/${name}/settings.env; psql -w "\${QUORATE_AUDIT:-quorate}" -c "set search_path=quorate_audit; ${sql}"'`,
          )
        ).code === 0
      expect([
        await may('table events limit 0'),
        await may('insert into events table events limit 0'),
        await may('delete from events where false'),
      ]).toEqual([['worker', 'console', 'chat'].includes(name), name === 'worker', false])
      await sh(`systemd-analyze security --threshold=40 quorate-${name}`)
    },
  )

  test('doctor finds each broken separation, and a repeated installation repairs the files', async () => {
    const sql = (text: string) => `runuser -u postgres -- psql quorate -c '${text}'`
    await sh(`chmod -R o+rX /etc/quorate/worker; nft delete table inet quorate; ${sql('grant insert on quorate_audit.events to quorate_console')}
      sed -i.old '/^Protect\\|^Restrict\\|^SystemCall\\|^Capab/d' /etc/systemd/system/quorate-alerts.service; systemctl daemon-reload`)
    const problems = await doctor('problem')
    for (const expected of [
      /console.*can read .*worker/,
      /console can change the audit/,
      /alerts has the exposure/,
      /UI can be reached/,
    ])
      expect(problems).toMatch(expected)
    await sh(`cd /etc/systemd/system; mv quorate-alerts.service.old quorate-alerts.service; ${sql('revoke insert on quorate_audit.events from quorate_console')}
      quorate install`)
    expect(await doctor('problem')).toBe('')
  })

  test('on a new host, the audit log verifies, and an old schedule takes a backup', async () => {
    const [backUp = 'false', restore = 'false'] = commandsIn('back-up-quorate')
    await sh(`${as('ada')} schedule etcd-backup -c demo --name often --cron '0/1 * * * *'`)
    await eventually(() => sh('quorate schedules | grep often'))
    await sh(backUp)
    await sh('quorate unschedule often')
    await eventually(async () => expect(await sh('quorate runs --open')).not.toContain('often'))
    await site.on(
      'h6',
      'base64 -d | tar -xz',
      await sh('systemctl stop quorate-worker; systemctl stop "quorate-*"; tar -cz quorate-backup | base64'),
    )
    await site.on('h6', restore)
    expect(await site.on('h6', 'quorate audit list --runbook etcd-rolling-restart')).toMatch(
      /done.*ada \(verified\)/,
    )
    expect(JSON.parse(await site.on('h6', 'quorate schedules --json'))).toHaveLength(4)
    await eventually(
      () =>
        site.on('h6', `sleep 3; TEMPORAL_ADDRESS=127.0.0.1:7233 ${as('grace')} runs | grep '^often.*done'`),
      240_000,
    )
  })
})
