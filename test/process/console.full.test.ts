import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { request } from 'node:http'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import type { Browser, BrowserContextOptions, Page } from 'playwright-core'
import { stringify } from 'yaml'
import { openSigningKey } from '../../client/signing.ts'
import { Cookies } from '../../console/login.ts'
import { allocatePorts, type PortLease } from '../../lab/ports.ts'
import { accessibilityProblems, browserPath, launchBrowser, shot, sideBySide } from '../support/browser.ts'
import { quorateProcess } from '../support/cli-process.ts'
import { otherClient } from '../support/keys.ts'
import { setBackup } from '../support/object-store.ts'
import { eventually, until } from '../support/until.ts'
import { type ServerProcess, serverProcess, startWorld, type World } from '../support/world.ts'
import { campaignTest, inCampaign } from '../support/breadth.ts'

const asks = `runbook: 1
name: asks
title: Ask for values
inputs:
  cluster: { type: cluster }
  member: { type: member }
  time: { type: string, pick: time }
  off: { type: list, pick: host, default: [] }
cluster: \${{ inputs.cluster }}
steps:
  - id: path
    ask: { message: Which files? }
  - manual: { message: 'Delete **\${{ steps.path.answer }}** by hand.', confirm: gone }
outputs:
  given: \${{ [inputs.member, inputs.time] + inputs.off }}
`

const prints = `runbook: 1
name: prints
title: Print while working
inputs:
  until: { type: string }
  only: { type: hosts, default: 'h*' }
steps:
  - set: { mode: gentle }
  - id: work
    uses: host.run.change
    with:
      host: h1
      env: { UNTIL: '\${{ inputs.until }}' }
      run: |
        printf '<b>one</b> \\033[2J password=hunter2\\n'
        echo careful >&2
        until [ -e "$UNTIL" ]; do sleep 0.1; done
        echo two
`

const fails = `runbook: 1
name: fails
title: Fail to greet
steps:
  - { name: 'h2: greet', uses: host.run.change, with: { host: h2, run: 'echo no answer >&2; exit 7' } }
`

/**
 * The console in Chromium, with a real OpenID provider, a policy that requires signed decisions, and a real cluster.
 */
;(browserPath === undefined ? describe.skip : describe)('the console', () => {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-console-'))
  const keyFile = join(directory, 'console.pem')
  const servers: ServerProcess[] = []
  let world: World
  let browser: Browser
  let lease: PortLease
  let url: string
  let settings: Record<string, string>
  let login: Record<string, string>
  const phone = { viewport: { width: 390, height: 844 } }

  async function start(
    what: string,
    command: readonly string[],
    environment: Record<string, string>,
    ready: RegExp,
  ) {
    const server = serverProcess({
      what,
      command,
      environment,
      ready,
      logFile: join(directory, `${what}.log`),
    })
    servers.push(server)
    await server.start()
  }
  const serve = (what: string, port: number | undefined, environment: Record<string, string>) =>
    start(
      what,
      [resolve(__dirname, '../../cli/bootstrap.mjs'), 'serve', '--port', String(port)],
      environment,
      /Console: /,
    )

  async function logIn(name: string, path = '/', options: BrowserContextOptions = {}): Promise<Page> {
    const context = await browser.newContext({ viewport: { width: 1200, height: 800 }, ...options })
    // The provider's own pages would load a font.
    await context.route(
      (to) => to.hostname !== '127.0.0.1',
      (route) => route.abort(),
    )
    const page = await context.newPage()
    page.setDefaultTimeout(90_000)
    await page.goto(`${url}${path}`)
    await signIn(page, name)
    return page
  }
  async function signIn(page: Page, name: string): Promise<void> {
    await page.fill('[name=login]', name)
    await page.fill('[name=password]', 'any')
    await page.getByRole('button', { name: 'Sign-in' }).click()
    await page.getByRole('button', { name: 'Continue' }).click()
    await page.waitForURL(`${url}/**`)
  }
  const button = (page: Page, name: string | RegExp) => page.getByRole('button', { name, exact: true })
  const textOf = (page: Page) => page.locator('main').innerText()

  async function expectUsable(page: Page, name: string, hasScript = true): Promise<void> {
    await shot(page, `console-${name}.png`)
    if (hasScript && (inCampaign || name === 'question-phone'))
      expect(await accessibilityProblems(page)).toEqual([])
    expect(await page.evaluate('document.documentElement.scrollWidth <= innerWidth')).toBe(true)
  }

  /** Sends a request that no console page would send. Returns the status code. */
  const post = (path: string, headers: Record<string, string>, body: string, at = url) =>
    new Promise<number | undefined>((done, fail) => {
      request(`${at}${path}`, { method: 'POST', headers }, (answer) => done(answer.resume().statusCode))
        .on('error', fail)
        .end(body)
    })
  const cookieOf = async (page: Page) =>
    (await page.context().cookies()).map(({ name, value }) => `${name}=${value}`).join('; ')

  beforeAll(async () => {
    lease = await allocatePorts(4)
    const [port, providerPort] = lease.ports
    url = `http://127.0.0.1:${port}`
    const policy = {
      roles: { operator: [], auditor: [], lead: ['eve'] },
      groups: { operator: ['sre'], auditor: ['auditors'], lead: ['leads'] },
      signers: {
        console: { key: openSigningKey(keyFile, 'console').publicKey, roles: ['operator', 'auditor'] },
      },
      decisions: { approve: 'operator' },
      emergency: 'lead',
      allow: [
        { name: 'operators', roles: ['operator', 'lead'], may: ['look', 'plan', 'run', 'decide'] },
        { name: 'auditors', roles: 'auditor', may: 'look' },
        { name: 'backups', standing: 'continuous-backup', may: 'run' },
      ],
    }
    writeFileSync(join(directory, 'policy.yaml'), stringify(policy))
    mkdirSync(join(directory, 'runbooks'))
    writeFileSync(join(directory, 'runbooks/asks.yaml'), asks)
    writeFileSync(join(directory, 'runbooks/prints.yaml'), prints)
    writeFileSync(join(directory, 'runbooks/fails.yaml'), fails)
    const shared = {
      QUORATE_POLICY: join(directory, 'policy.yaml'),
      QUORATE_RUNBOOKS: join(directory, 'runbooks'),
      QUORATE_CONSOLE_URL: url,
    }
    ;[world, browser] = await Promise.all([
      startWorld({ settings: { ...shared, QUORATE_HEARTBEAT_TIMEOUT: '10s' } }),
      launchBrowser(),
    ])
    setBackup(world.lab.inventory, { host: 'h4', directory: join(directory, 'vault'), continuous: true })
    settings = { ...world.environment, QUORATE_HOME: join(directory, 'home') }
    login = {
      QUORATE_OIDC_ISSUER: `http://127.0.0.1:${providerPort}`,
      QUORATE_OIDC_CLIENT_ID: 'console',
      QUORATE_OIDC_CLIENT_SECRET: 'of the test',
    }
    await start(
      'provider',
      [resolve(__dirname, '../support/identity-provider.mjs'), String(providerPort), `${url}/login/callback`],
      {},
      /listening/,
    )
    await serve('console', port, { ...settings, ...login, QUORATE_KEY: keyFile })
  })
  afterAll(async () => {
    await browser?.close()
    for (const server of servers) await server.stop()
    await world?.close()
    lease?.release()
    rmSync(directory, { recursive: true })
  })

  campaignTest('a form schedules a run, which the page of its cluster lists', async () => {
    const day = new Date(Date.now() + 2 * 86_400_000).toISOString().slice(0, 10)
    const page = await logIn('ada', '/runbooks/etcd-rolling-restart')
    await page.getByText('Start later').click()
    await page.getByLabel('Start time').fill(`${day}T12:00`)
    await page.getByLabel('Time zone').fill('Asia/Tokyo')
    await expectUsable(page, 'later-form')
    await button(page, 'Plan').click()
    await button(page, `Schedule for ${day} 12:00 Asia/Tokyo`).click()
    await page.getByText(`Scheduled for ${day}T03:00:00Z`).waitFor()
    await expectUsable(page, 'later-run')
    await page.goto(`${url}/clusters/demo`)
    await page.getByText(`scheduled for ${day} 03:00Z`).first().waitFor()
    await expectUsable(page, 'later-cluster')
    await page.getByRole('link', { name: 'etcd-rolling-restart (demo)' }).click()
    await button(page, 'Cancel').click()
    await page.getByText('before it started').waitFor()
  })

  test('a form leads to a plan and a run, without script and by keyboard, and values stay as they are', async () => {
    const page = await logIn('ada', '/runbooks/asks', { ...phone, javaScriptEnabled: false })
    await page.getByLabel('member').selectOption({ label: 'etcd-2 (on h2)' })
    await page.getByLabel('time (UTC)').fill('2027-03-01T02:00:30')
    await page.getByText('More inputs').press('Enter')
    await page.getByLabel('h3 (runs etcd-3)').press('Space')
    await button(page, 'Plan').press('Enter')
    await button(page, 'Start').press('Enter')
    await page.getByLabel('value').fill('/var/log/**/a  <b>')
    await button(page, 'Answer').press('Enter')
    await page.getByLabel('Type gone').fill('gone')
    expect(await textOf(page)).toContain('Delete /var/log/**/a  <b> by hand.')
    await button(page, 'Done').press('Enter')
    await page.getByText('2027-03-01T02:00:30Z').waitFor()
    expect(await textOf(page)).toMatch(/done.*etcd-2\s+2027-03-01T02:00:30Z\s+h3.*ada \(verified\)/s)
  })

  test('runbooks are searched without script, and a refused form keeps its input', async () => {
    const page = await logIn('ada', '/runbooks', { ...phone, javaScriptEnabled: false })
    expect(await textOf(page)).toMatch(/^(?!.*etcd-accept-loss).*etcd-recover/s)
    await expectUsable(page, 'runbooks-phone', false)
    await page.getByLabel('Search').fill('ACCEPT loss')
    await button(page, 'Search').click()
    await page.getByText('etcd-accept-loss').waitFor()
    await page.goto(`${url}/runbooks/etcd-rolling-upgrade`)
    await page.getByLabel('version').fill('latest')
    await button(page, 'Plan').click()
    expect(await page.getByRole('alert').innerText()).toContain('cannot be "latest" (The full version')
    expect(await page.getByLabel('version').inputValue()).toBe('latest')
    await expectUsable(page, 'invalid-phone', false)
    // Only the worker checks the names of hosts.
    await page.goto(`${url}/runbooks/prints`)
    await page.getByLabel('until').fill('/kept')
    await page.getByText('More inputs').click()
    await page.getByLabel('only').fill('h9')
    await button(page, 'Plan').click()
    expect(await page.getByRole('alert').innerText()).toContain('h9')
    expect(await page.getByLabel('until').inputValue()).toBe('/kept')
    await page.close()
  })

  test('a decision that is sent twice reports the first, and the finished run says who decided what', async () => {
    const ada = await logIn('ada', '/runbooks/fails', phone)
    await button(ada, 'Plan').click()
    await button(ada, /^Start/).waitFor()
    const plan = ada.url()
    await button(ada, /^Start/).click()
    await button(ada, 'Retry').waitFor()
    expect(await ada.locator('.ask h2').innerText()).toBe('h2: greet failed')
    await expectUsable(ada, 'failure-phone')
    const path = new URL(ada.url()).pathname
    const form = `decision=retry&ask=1&hash=${await ada.inputValue('[name=hash]')}&comment=once+more`
    const grace = await logIn('grace', path, { javaScriptEnabled: false })
    const headers = { cookie: await cookieOf(ada), origin: url }
    const twice = await Promise.all([post(path, headers, form), post(path, headers, form)])
    expect([...twice, await post(path, headers, form)]).toEqual([303, 303, 303])
    await button(grace, 'Abort').click()
    expect(await grace.getByRole('alert').innerText()).toMatch(/ada.*retr|retr.*ada/s)
    await expectUsable(grace, 'second-decision', false)
    await ada.locator('[name=ask][value="2"]').waitFor({ state: 'attached' })
    await ada.getByLabel('Comment').fill('no use')
    await button(ada, 'Abort').click()
    await ada.locator('main:not(:has([data-live]))').waitFor()
    expect(await textOf(ada)).toMatch(
      /h2: greet failed.*ada \(verified\): retry, “once more”.*ada \(verified\): abort, “no use”/s,
    )
    await expectUsable(ada, 'aborted-phone')
    await ada.goto(plan)
    expect(await textOf(ada)).toMatch(/^(?!.*Ready to run).*This plan was started by ada/s)
    await expectUsable(ada, 'used-plan-phone')
    await Promise.all([ada.close(), grace.close()])
  })

  test('what a step prints appears as text on the pages and in `quorate logs`, for those who can view the run', async () => {
    const released = join(directory, 'released')
    const ada = await logIn('ada', '/runbooks/prints', phone)
    await ada.getByLabel('until').fill(released)
    await button(ada, 'Plan').click()
    await button(ada, /^Start/).click()
    const first = 'work h1 | <b>one</b>  password=‹redacted password›'
    await ada.getByText(first).waitFor()
    await expectUsable(ada, 'output-phone')
    const id = ada.url().split('/').at(-1) ?? ''
    const following = quorateProcess(['logs', id, '--follow', '--values'], settings)
    writeFileSync(released, '')
    await ada.getByText('work h1 | two').waitFor()
    const { code, out } = await following
    expect([code, out.match(/work h1 [|!].*/g)?.toSorted()]).toEqual([
      0,
      ['work h1 ! careful', first, 'work h1 | two'],
    ])
    expect(out).toMatch(/input host: "h1".*result exitCode: 0.*vars\.mode: "gentle"/s)

    await ada.getByRole('link', { name: 'Log and variables' }).click()
    await ada.getByText('Result', { exact: true }).first().click()
    expect(await textOf(ada)).toMatch(/vars\.mode: "gentle".*<b>one<\/b>.*exitCode: 0/s)
    await expectUsable(ada, 'log-phone')
    const policyFile = join(directory, 'policy.yaml')
    const policy = readFileSync(policyFile, 'utf8')
    writeFileSync(policyFile, policy.replace('- name: operators\n', '$&    runbooks: etcd-*\n'))
    const hidden = await ada.reload().finally(() => writeFileSync(policyFile, policy))
    expect(hidden?.status()).toBe(404)
    await ada.close()
  })

  campaignTest('a waiting run takes a remedy and a corrected runbook', async () => {
    const write = (name: string, command: string) =>
      writeFileSync(
        join(directory, `runbooks/${name}.yaml`),
        `runbook: 1\nname: ${name}\ntitle: ${name}\ninputs: { cluster: { type: cluster } }\nsteps:\n  - { name: greet, uses: host.run.change, with: { host: h4, run: '${command}' } }\n`,
      )
    write('typo', 'ehco "<b>hello</b>"')
    write('repair', 'true')
    const page = await logIn('ada', '/runbooks/typo', phone)
    await button(page, 'Plan').click()
    await button(page, /^Start/).click()
    await button(page, 'Reload the runbook').waitFor()
    await expectUsable(page, 'failed-phone')

    const remedy = await page.context().newPage()
    await remedy.goto(`${url}/runbooks/repair`)
    await button(remedy, 'Plan').click()
    await button(remedy, 'Start as a remedy under its lock').waitFor()
    await expectUsable(remedy, 'remedy-phone')
    await button(remedy, 'Start as a remedy under its lock').click()
    await page.bringToFront()
    await page.getByText("Meanwhile, ada ran repair under this run's lock").waitFor()

    write('typo', 'echo "<b>hello</b>"')
    await button(page, 'Reload the runbook').click()
    await button(page, 'Go on').waitFor()
    expect(await textOf(page)).toMatch(/- +run: ehco "<b>hello<\/b>"\n\+ +run: echo/)
    await expectUsable(page, 'reload-phone')
    await button(page, 'Go on').click()
    await page.locator('.badge', { hasText: 'done' }).waitFor()
  })

  test('the page of a cluster shows a deletion, and its button plans the restore', async () => {
    const client = otherClient(world.endpoints[0] ?? '')
    for (const name of ['<b>', 'c']) await client.put(`/shop/${name}`).value('a price')
    await client.delete().prefix('/shop/')
    client.close()
    const ada = await logIn('ada', '/clusters/demo', phone)
    await button(ada, 'Show the last day').click()
    const burst = ada.locator('.box', { hasText: '2 deleted' })
    expect(await burst.innerText()).toContain('"/shop/<b>"')
    await expectUsable(ada, 'history-phone')
    await burst.getByRole('button').click()
    await button(ada, /^Start/).waitFor()
    expect(await textOf(ada)).toMatch(/prefix\W+\/shop\/.*revision/s)
    const bob = await logIn('bob', '/clusters/demo')
    expect(await textOf(bob)).not.toContain('/shop/')
    await Promise.all([ada.close(), bob.close()])
  })

  campaignTest('a click on the axis fills in the form, which restores a deleted key', async () => {
    const client = otherClient(world.endpoints[0] ?? '')
    await client.put('/app/setting').value('42')
    const writtenMs = Date.now()
    const ada = await logIn('ada', '/clusters/demo', { colorScheme: 'dark' })
    const latest = ada.locator('svg a').last()
    await eventually(async () => {
      await client.put('tick').value(Date.now())
      await button(ada, 'Check now').click()
      const target = new URL((await latest.getAttribute('href', { timeout: 5000 })) ?? '', url)
      expect(Date.parse(target.searchParams.get('input.time') ?? '')).toBeGreaterThan(writtenMs + 1000)
    }, 180_000)
    await expectUsable(ada, 'cluster-dark')
    await latest.click()
    await button(ada, 'Plan').click()
    await ada.getByText('Fill in one of these fields.').waitFor()
    expect(await ada.getByLabel('time (UTC)').inputValue()).toMatch(/^\d{4}-/)
    await expectUsable(ada, 'form-dark')
    await client.delete().key('/app/setting')
    await ada.getByLabel('prefix').fill('/app/')
    await button(ada, 'Plan').click()
    await button(ada, /^Start/).click()
    await ada.locator('.ask').waitFor()
    const grace = await logIn('grace', new URL(ada.url()).pathname, phone)
    await button(grace, 'Approve').click()
    await ada.locator('main:not(:has([data-live]))').waitFor()
    expect(await client.get('/app/setting').string()).toBe('42')
    await grace.goto(`${url}/clusters/demo`)
    await expectUsable(grace, 'cluster-phone')
    await Promise.all([ada.close(), grace.close()])
    client.close()
  })

  test('a lost quorum is recovered with three clicks of two people, and nothing else decides', async () => {
    const client = otherClient(world.endpoints[0] ?? '')
    await client.put('kept').value('yes')
    const ada = await logIn('ada')
    await ada.getByRole('link', { name: 'demo', exact: true }).click()
    await ada.getByText('1 member can fail without losing quorum').waitFor()
    await ada.getByText('earliest restorable time').waitFor()
    await expectUsable(ada, 'healthy')
    for (const host of ['h2', 'h3']) {
      await world.lab.kill(host)
      rmSync(join(world.lab.host(host).layout.dataDir, 'member'), { recursive: true })
    }
    await eventually(async () => {
      await button(ada, 'Check now').click()
      await button(ada, /^Plan: Recover/).waitFor({ timeout: 10_000 })
    }).catch(async (cause) => {
      const log = readFileSync(join(world.directory, 'worker.log'), 'utf8').slice(-3000)
      throw new Error(`No recovery is offered:\n${await textOf(ada)}\n${log}`, { cause })
    })
    await expectUsable(ada, 'lost')
    await ada.goto(url)
    expect(await textOf(ada)).toContain('Quorum lost')
    await expectUsable(ada, 'overview')

    await button(ada, /^Plan: Recover/).click()
    await button(ada, 'Start').waitFor()
    await expectUsable(ada, 'plan')
    await button(ada, 'Start').click()
    await ada.getByText('ada cannot approve').waitFor()
    expect(await button(ada, 'Approve').count()).toBe(0)
    expect(await textOf(ada)).toMatch(/quorate approve \S+ --ask 1 --emergency/)

    expect(await ada.locator('.count').count()).toBe(0)

    const path = new URL(ada.url()).pathname
    const [grace, bob] = [await logIn('grace', path, phone), await logIn('bob', path)]
    expect(await textOf(grace)).toMatch(/demo has lost quorum.*Proposed: .*Data loss: .*No rollback/s)
    expect(await grace.locator('.ask button:visible').allInnerTexts()).toEqual(['Approve', 'Reject'])
    expect(await grace.locator('.ask > p.bad').first().innerText()).toMatch(/^Data loss: /)
    expect((await button(grace, 'Approve').boundingBox())?.y).toBeLessThan(700)
    expect(await textOf(bob)).toContain('does not allow you to answer')
    await expectUsable(grace, 'question-phone')
    await expectUsable(ada, 'question')
    await sideBySide(browser, ['console-lost.png', 'console-question-phone.png'], 'console-readme.png')

    const hash = await grace.inputValue('[name=hash]')
    const [form, cookie] = [`decision=approve&ask=1&hash=${hash}`, await cookieOf(grace)]
    const cookies = new Cookies(
      openSigningKey(keyFile, 'console').sign({ format: 'quorate-session/1' }, 0).value,
      false,
    )
    const [expired = ''] = cookies.write('session', { name: 'grace', groups: ['sre'] }, -1).split(';')
    expect([
      await post(path, { cookie, origin: 'http://127.0.0.1:1' }, form),
      await post(path, { cookie }, form),
      await post(path, { cookie, origin: 'http://other.example', host: 'other.example' }, form),
      await post(path, { cookie: expired, origin: url }, form),
      await post(path, { cookie: cookie.replace('session=e', 'session=f'), origin: url }, form),
      await post(path, { cookie: await cookieOf(bob), origin: url }, form),
      await post(path, { cookie: await cookieOf(ada), origin: url }, form),
      await post(path, { cookie, origin: url }, form.replace('ask=1', 'ask=2')),
    ]).toEqual([403, 403, 421, 401, 401, 403, 409, 409])
    await grace.goto(`${url}${path}?${form}`)
    await grace.getByLabel('Comment').press('Enter')
    await grace.goto(`${url}/waiting`)
    await grace.locator('[aria-current=page] .count').getByText('1').waitFor()
    expect(await ada.locator('header [aria-current=page]').innerText()).toBe('Runs')
    expect(await bob.locator('.count').count()).toBe(0)
    await expectUsable(grace, 'waiting-phone')

    await button(grace, 'Approve').click()
    // The page reloads once the run has finished, and then has no live parts.
    await ada.locator('main:not(:has([data-live]))').getByText('Write outage').first().waitFor()
    await expectUsable(ada, 'done')
    expect(await textOf(ada)).toContain('grace (verified): approve')
    await grace.goto(url)
    expect(await textOf(grace)).toMatch(/Backup in doubt.*3 of 3.*etcd-recover: done/s)
    await expectUsable(grace, 'repaired-phone')
    await ada.getByRole('link', { name: 'Cluster demo' }).click()
    await ada.getByText('1 member can fail without losing quorum').waitFor()
    expect(await eventually(() => client.get('kept').string())).toBe('yes')
    client.close()
  })

  test('an auditor lists that recovery', async () => {
    const { recoveries } = await eventually(async () => {
      const { out } = await quorateProcess(
        ['audit', 'list', '--recoveries', '--since', '90d', '--json'],
        settings,
      )
      expect(out).not.toContain('"open"')
      return JSON.parse(out)
    }, 30_000)
    expect(recoveries).toMatchObject([
      {
        cluster: 'demo',
        requester: 'ada (verified)',
        approvers: ['grace (verified)'],
        outageMostMs: expect.any(Number),
        outageMs: expect.any(Number),
        outageEvidence: expect.stringContaining('by etcd-inspect'),
      },
      ...(inCampaign ? [{ kind: 'keys', restoredKeys: 1, emergency: false }] : []),
    ])
    const bob = await logIn('bob', '/recoveries')
    expect((await quorateProcess(['docs', 'console'], settings)).out).toContain('# The console')
    expect(await textOf(bob)).toMatch(/Quorum lost.*grace \(verified\)/s)
    await expectUsable(bob, 'recoveries')
    await bob.locator('tbody a').first().click()
    await expectUsable(bob, 'report')
    expect((await bob.goto(`${url}/runbooks/etcd-backup`))?.status()).toBe(403)
  })

  test('neither a name nor a group gives a role that the console may not vouch for', async () => {
    const page = await logIn('eve', '/', phone)
    expect(await textOf(page)).toContain('not in any group that has a role in the policy')
    await expectUsable(page, 'refused-phone')
    await page.getByRole('link', { name: 'Log in as another user' }).click()
    await signIn(page, 'bob')
    await button(page, 'Log out bob').waitFor()
  })

  test('a copy of the cookie is dead after a logout, also on a second console', async () => {
    await serve('second', lease.ports[3], { ...settings, ...login, QUORATE_KEY: keyFile })
    const page = await logIn('bob')
    const [copy, other] = [await cookieOf(page), await cookieOf(await logIn('bob'))]
    // A user who is logged in gets as far as the missing page.
    const statuses = (cookie: string) =>
      Promise.all(
        [url, `http://127.0.0.1:${lease.ports[3]}`].map((at) =>
          post('/none', { cookie, origin: url, host: new URL(url).host }, '', at),
        ),
      )
    expect(await statuses(copy)).toEqual([404, 404])
    await button(page, 'Log out bob').click()
    await until('the logout', async () => !(await cookieOf(page)).includes('-session='))
    expect(await statuses(copy)).toEqual([401, 401])
    expect(await statuses(other)).toEqual([404, 404])
  })

  test('without a login it listens only on loopback, for the holder of its token', async () => {
    expect(await quorateProcess(['serve', '--host', '0.0.0.0'], settings)).toMatchObject({ code: 2 })
    await serve('local', lease.ports[2], { ...settings, QUORATE_BY: 'eve' })
    const origin = `http://127.0.0.1:${lease.ports[2]}/`
    const link = `${origin}?token=${readFileSync(join(world.directory, 'state/console.token'), 'utf8')}`
    const page = await browser.newPage(phone)
    for (const wrong of [origin, `${link}x`]) expect((await page.goto(wrong))?.status()).toBe(401)
    await expectUsable(page, 'token-phone')
    await page.goto(link)
    expect(page.url()).toBe(origin)
    await page.goto(`${origin}runbooks/etcd-migrate-node`)
    await expectUsable(page, 'form-phone')
  })
})
