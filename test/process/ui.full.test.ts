import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import type { Browser, Page } from 'playwright-core'
import { runPage } from '../../views/pages/run-page.ts'
import { eventually, until } from '../support/until.ts'
import { runWithId, startRun, startWorld, whoIsWhere, type World } from '../support/world.ts'
import { failureOf, waitingOf } from '../hosts/decisions.ts'
import { browserPath, launchBrowser, openPage, shot } from '../support/browser.ts'
import { untilLeaderless } from '../support/recovery.ts'
import { campaignTest } from '../support/breadth.ts'

/**
 * The user has only a browser and starts at the workflow list. The test queries the server only to know when to check
 * the page.
 */
const withBrowser = browserPath === undefined ? describe.skip : describe
withBrowser('the Temporal UI as the only client', () => {
  let world: World
  let browser: Browser
  let page: Page
  let directory: string
  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'quorate-ui-'))
    const policy = join(directory, 'policy.yaml')
    writeFileSync(policy, 'roles: { operator: [ada, grace] }\nrequesterApproves: false\n')
    // The worker does not know the address of the UI.
    const settings = {
      QUORATE_POLICY: policy,
      QUORATE_TRUST: 'lab',
      QUORATE_TEMPORAL_UI: '',
      QUORATE_AUDIT_URL: 'http://127.0.0.1:8234',
    }
    world = await startWorld({ settings, owned: true })
    browser = await launchBrowser()
    page = await openPage(browser, 1100)
    page.context().setDefaultTimeout(60_000)
  })
  afterAll(async () => {
    await browser?.close()
    await world?.close()
    rmSync(directory, { recursive: true, force: true })
  })

  /** A reload by `openPage` interrupts a navigation. */
  const goTo = (url: string) => eventually(() => page.goto(url), 60_000)

  const details = () => page.frameLocator('iframe').last()

  /** Finds a workflow in the list and opens it. A new one appears there with a delay, and the UI loads a run only once. */
  async function open(id: string): Promise<void> {
    await until(
      `${id} to be listed`,
      async () => (await world.connection.client.workflow.count(`WorkflowId = '${id}'`)).count > 0,
    )
    await goTo(world.temporal.uiUrl)
    // A click may be lost while the list is still loading.
    const href = await page.getByRole('link', { name: id, exact: true }).first().getAttribute('href')
    await goTo(new URL(href ?? '', page.url()).href)
    await page.getByText('User Metadata').first().waitFor()
  }

  async function openDetails(id: string, text: RegExp): Promise<void> {
    await open(id)
    await page.getByText('User Metadata').first().click()
    await details().getByText(text).first().waitFor()
  }

  /** Follows a link on the current page and pastes the input shown next to it. Returns the workflow ID. */
  async function start(link: string, edit: (input: string) => string): Promise<string> {
    const [verb = '', runbook = ''] = link.split(' ')
    const inCatalogue = details()
      .getByRole('listitem')
      .filter({ hasText: `${runbook}: ` })
      .getByRole('link', { name: verb, exact: true })
    const anchor = details().getByRole('link', { name: link, exact: true }).or(inCatalogue)
    const input = await anchor.locator('xpath=following-sibling::code[1]').innerText()
    const [form] = await Promise.all([page.context().waitForEvent('page'), anchor.click()])
    const editor = form.locator('[contenteditable=true]').first()
    await editor.click()
    expect((await editor.innerText()).trim()).toBe('')
    await form.keyboard.insertText(edit(input))
    await form.locator('#workflowType').click()
    await shot(form, 'ui-start.png')
    const id = await form.locator('#workflowId').inputValue()
    await form.getByTestId('start-workflow-button').last().click()
    await until(`${id} to exist`, () =>
      runWithId(world.connection, id)
        .handle.describe()
        .then(
          () => true,
          () => false,
        ),
    )
    await form.close()
    return id
  }

  const signed = (input: string) =>
    input.replace('"by":"","reason":""', '"by":"ada","reason":"from the browser"')

  /** Sends an update to the displayed run through the UI's form. */
  async function update(name: string, input: object): Promise<void> {
    await page.getByRole('button', { name: 'More Actions' }).click()
    await page.getByRole('menuitem', { name: 'Send an Update' }).click()
    const modal = page.getByRole('dialog', { name: 'Send an Update' })
    await modal.locator('#update-select').locator('..').click()
    await shot(page, 'ui-updates.png')
    await modal.getByRole('option', { name: new RegExp(`^\\s*${name}\\b`) }).click()
    await modal.locator('[contenteditable=true]').first().click()
    await page.keyboard.insertText(JSON.stringify(input))
    // The editor formats the JSON when it loses the focus, which moves the button below it.
    await modal.locator('input:not([disabled])').first().click()
    await modal.locator('.cm-line').nth(3).waitFor()
    await modal.getByRole('button', { name: 'Submit' }).click()
  }

  campaignTest(
    'a member is moved: from the catalogue to the plan, and from the plan to the run',
    async () => {
      await openDetails('quorate-START-HERE', /etcd-1 on h1/)
      await shot(page, 'ui-catalogue.png')
      const plan = await start('Plan etcd-migrate-node', (input) => input)
      await runWithId(world.connection, plan).handle.result()
      await openDetails(plan, /Ready to run\./)
      await shot(page, 'ui-plan.png')
      expect(await details().locator('body').innerText()).toMatch(/^(?!.*\\).*"http:\/\/127\.0\.0\.1/s)
      const run = runWithId(world.connection, await start('Start this plan', signed))
      await run.result()
      expect(whoIsWhere(world).hosts['etcd-1']).toBe('h4')
      expect(await run.status()).toMatchObject({ by: 'ada', plan: expect.stringMatching(/^[0-9a-f]{64}$/) })
      await openDetails(run.id, /Started by ada \(unverified\): from the browser/)
      expect(await details().getByRole('link', { name: 'Report' }).getAttribute('href')).toContain(
        ':8234/runs/',
      )
    },
  )

  const dying = ['h2', 'h3']
  /** Does nothing more if an earlier test has called it. */
  async function loseQuorum(): Promise<void> {
    for (const host of dying.splice(0)) {
      await world.lab.kill(host)
      rmSync(join(world.lab.host(host).layout.dataDir, 'member'), { recursive: true, force: true })
    }
    await untilLeaderless(world)
  }

  campaignTest('an inspection leads to the recovery, which needs a name', async () => {
    await loseQuorum()
    await openDetails('quorate-START-HERE', /Main runbooks/)
    const inspection = runWithId(world.connection, await start('Start etcd-inspect', signed))
    await inspection.result()
    const { runId } = await inspection.handle.describe()
    await goTo(runPage({ base: world.temporal.uiUrl, namespace: 'default' }, inspection.id, runId))
    await page.getByText('User Metadata').first().click()
    await details().getByText('Start etcd-recover').waitFor()
    await shot(page, 'ui-inspected.png')
    const unnamed = await start('Start etcd-recover', (input) => input.replace('"by":""', '"by":"…"'))
    expect(await failureOf(runWithId(world.connection, unnamed).handle)).toMatchObject({
      type: 'InputError',
      stack: '',
    })
    await openDetails(unnamed, /did not give a name/)
  })

  test('a cluster is recovered, and its requester has a name and cannot approve', async () => {
    await loseQuorum()
    await openDetails('quorate-START-HERE', /Main runbooks/)
    const run = runWithId(
      world.connection,
      await start('Start etcd-recover', (input) => signed(input).replace('{', '{"stable":"500ms",')),
    )
    await waitingOf(run)
    // The tab "Call Stack" shows this query.
    expect(await run.handle.query('__stack_trace')).toMatch(/at .*decide/)
    await open(run.id)
    await page
      .getByText(/WAITING FOR AN APPROVAL: recover from a survivor/)
      .first()
      .waitFor()
    await expect(
      run.handle.executeUpdate('approve', { args: [{ by: '…', comment: '…' }] }),
    ).rejects.toMatchObject({
      cause: { message: 'Put your name in "by".' },
    })
    await update('approve', { by: 'ada', comment: 'my own' })
    await page
      .getByText(/ada started this run, so another user/)
      .first()
      .waitFor()
    await open(run.id)
    await page
      .getByText(/REFUSED: approve by ada/)
      .first()
      .waitFor()
    await shot(page, 'ui-waits.png')
    await openDetails(run.id, /the last write cannot be determined/)
    await shot(page, 'ui-asks.png')
    await update('approve', { by: 'grace', comment: 'go on' })
    await run.handle.result()
    await openDetails(run.id, /Cluster now: 3 of 3 members healthy/)
    await shot(page, 'ui-recovered.png')
  })

  test.each([
    [{ by: 'ada' }, /Pass your name and reason like this: "@run"/],
    [{ '@run': { bye: 'ada' } }, /"@run" has no option "bye"; the valid options are by, reason/],
    [{ '@run': { wait: 'yes' } }, /option "wait" must be true or false/],
    [{ '@run': { plan: 'plan-none' } }, /The plan "plan-none" does not exist/],
  ])('the options %j are refused with the way out', async (more, message) => {
    const run = await startRun(world.connection, 'etcd-backup', { cluster: 'demo', ...more }, {})
    expect((await failureOf(run.handle)).message).toMatch(message)
  })

  campaignTest('a run with invalid input is among all runs, and its message can be copied', async () => {
    const run = await startRun(world.connection, 'etcd-backup', { cluster: 'demo', by: 'ada' }, {})
    await failureOf(run.handle)
    await openDetails(run.id, /"@run": ?\{"by"/)
    await shot(page, 'ui-invalid.png')
    await openDetails('quorate-START-HERE', /All runs/)
    const all = await details().getByRole('link', { name: 'All runs' }).getAttribute('href')
    await goTo(new URL(all ?? '', page.url()).href)
    await page.getByRole('link', { name: run.id, exact: true }).first().waitFor()
    expect(await page.getByRole('link', { name: 'quorate-START-HERE' }).count()).toBe(0)
    await shot(page, 'ui-all-runs.png')
  })

  campaignTest('a run that was reset says that it cannot continue', async () => {
    const run = await startRun(world.connection, 'etcd-inspect', { cluster: 'demo' }, { by: 'ada' })
    await run.result()
    const events = (await run.handle.fetchHistory()).events ?? []
    const { client, namespace } = world.connection
    await client.workflowService.resetWorkflowExecution({
      namespace,
      workflowExecution: { workflowId: run.id },
      workflowTaskFinishEventId:
        events.filter((one) => one.workflowTaskCompletedEventAttributes)[1]?.eventId ?? null,
      requestId: 'reset',
    })
    await openDetails(run.id, /was reset in Temporal and cannot continue/)
    await shot(page, 'ui-reset.png')
    await client.workflow
      .getHandle(run.id)
      .terminate()
      .catch(() => undefined)
  })

  campaignTest('the catalogue comes back after somebody has ended it', async () => {
    const handle = world.connection.client.workflow.getHandle('quorate-START-HERE')
    await handle.terminate()
    await until('a new catalogue', async () => (await handle.describe()).status.name === 'RUNNING')
    expect((await handle.describe()).type).toBe('quorateCatalogue')
  })
})
