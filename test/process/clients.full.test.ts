import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import type { Page } from 'playwright-core'
import type { FailureDetails } from '../../workflows/contract/run-api.ts'
import { browserPath, inPage, shot } from '../support/browser.ts'
import { until } from '../support/until.ts'
import { footprint, startWorld, whoIsWhere, type World } from '../support/world.ts'
import { campaignTest, sampled } from '../support/breadth.ts'
import { failureOf } from '../hosts/decisions.ts'

/** Runs started from a Temporal client or the Temporal UI instead of the CLI. */
describe('the Temporal client', () => {
  let world: World
  beforeAll(async () => {
    world = await startWorld()
  })
  afterAll(() => world?.close())

  test.each<[string, unknown, readonly RegExp[]]>(
    sampled(
      [
        ['no input', undefined, [/cluster/, /member/, /"?to"?/]],
        ['a list', [1, 2], [/object/i]],
        ['an unknown cluster', { cluster: 'dmeo', member: 'etcd-1', to: 'h4' }, [/dmeo/, /demo/]],
        ['an unknown member', { cluster: 'demo', member: 'etcd-9', to: 'h4' }, [/etcd-9/, /etcd-1/]],
        ['an unknown host', { cluster: 'demo', member: 'etcd-1', to: 'h44' }, [/h44/, /h4/]],
        [
          'an unknown field',
          { cluster: 'demo', member: 'etcd-1', to: 'h4', stabel: '1s' },
          [/stabel/, /stable/],
        ],
        [
          'several wrong fields',
          { cluster: 'demo', member: 7, to: 'h4', stable: 'soon', maxLag: 0 },
          [/member/, /stable/, /maxLag/],
        ],
      ],
      2,
    ),
  )(
    'invalid input (%s) ends the run at once with a sentence for each field',
    async (_what, input, messages) => {
      const before = await footprint(world)
      const handle = await world.connection.client.workflow.start('etcd-migrate-node', {
        workflowId: `wrong-${Math.random().toString(36).slice(2)}`,
        taskQueue: 'quorate',
        args: input === undefined ? [] : [input],
      })
      const failure = await failureOf(handle)
      expect(failure.type).toBe('InputError')
      for (const pattern of messages) expect(failure.message).toMatch(pattern)
      expect(failure.message).not.toMatch(/\n\s+at /)
      expect(await footprint(world)).toEqual(before)
    },
  )

  test('the error about an unknown runbook lists the runbooks', async () => {
    const handle = await world.connection.client.workflow.start('etcd-migrate-nod', {
      workflowId: 'unknown-runbook',
      taskQueue: 'quorate',
      args: [{}],
    })
    const failure = await failureOf(handle)
    expect(failure.type).toBe('InputError')
    expect(failure.message).toMatch(/etcd-migrate-nod.*etcd-migrate-node/s)
  })

  campaignTest(
    'of two runs on one cluster the second fails and names the holder of the lock, or waits for it',
    async () => {
      const { hosts, free } = whoIsWhere(world)
      const inputs = { cluster: 'demo', member: 'etcd-1', to: free.name, stable: '1s' }
      const first = await world.start(inputs, { by: 'ada' })
      await until('the first to hold the lock', async () => (await first.status()).view.phase === 'running')
      const second = await world.start({ ...inputs, member: 'etcd-2' }, { by: 'grace' })
      const failure = await failureOf(second)
      expect(failure.type).toBe('ClusterLocked')
      expect(failure.message).toContain(first.id)
      expect(failure.message).toContain('ada')
      const [details] = failure.details as [FailureDetails]
      expect(details.holder).toMatchObject({ run: first.id, by: 'ada', cluster: 'demo' })
      expect(failure.message).toContain(new Date(details.holder?.sinceMs ?? 0).toISOString())

      const third = await world.start(
        { ...inputs, member: 'etcd-2', to: hosts['etcd-1'] },
        { by: 'grace', wait: true },
      )
      await until('the third to queue', async () => (await third.status()).view.phase === 'queued')
      expect((await first.result()).outputs).toMatchObject({ member: 'etcd-1', to: free.name })
      expect((await third.result()).outputs).toMatchObject({ member: 'etcd-2', to: hosts['etcd-1'] })
    },
  )

  const withBrowser = browserPath === undefined ? test.skip : campaignTest
  withBrowser('the Temporal UI starts a run and shows its history and checklist', async () => {
    const { free } = whoIsWhere(world)
    await inPage(async (page) => {
      const id = `from-the-ui-${process.pid}`
      const input = { cluster: 'demo', member: 'etcd-3', to: free.name, stable: '3s' }
      await startInUi(page, id, input)
      const handle = world.connection.client.workflow.getHandle(id)
      await until('the run to have begun', async () => {
        const status = await handle.query<{ view: { phase: string } }>('status').catch(() => undefined)
        return status?.view.phase === 'running'
      })
      const result = (await handle.result()) as { outputs: Record<string, unknown> }
      expect(result.outputs).toMatchObject({ member: 'etcd-3', to: free.name })

      // Without the run ID, the UI searches the workflow list once, and a new workflow may not be listed yet.
      const { runId } = await handle.describe()
      await page.goto(`${world.temporal.uiUrl}/namespaces/default/workflows/${id}/${runId}`)
      await page.getByText('etcd-migrate-node').first().waitFor({ timeout: 45_000 })
      await page
        .getByText(/etcd-3: stop etcd/)
        .first()
        .waitFor({ timeout: 45_000 })
      await shot(page, 'run-history.png')
      await page.getByText('User Metadata').first().click()
      await page
        .frameLocator('iframe')
        .getByText(/Move a member to another host/)
        .first()
        .waitFor({ timeout: 45_000 })
      await shot(page, 'run-checklist.png')
    })
  })

  async function startInUi(page: Page, id: string, input: unknown): Promise<void> {
    const query = `workflowId=${id}&taskQueue=quorate&workflowType=etcd-migrate-node`
    await page.goto(`${world.temporal.uiUrl}/namespaces/default/workflows/start-workflow?${query}`)
    const editor = page.locator('[contenteditable=true]').first()
    await editor.click({ timeout: 45_000 })
    await page.keyboard.insertText(JSON.stringify(input))
    // The editor formats the JSON when it loses the focus, which moves the button below it.
    await page.locator('#workflowType').click()
    await page.locator('.cm-line').nth(3).waitFor({ timeout: 45_000 })
    await shot(page, 'start-form.png')
    await page.getByTestId('start-workflow-button').last().click()
  }
})
