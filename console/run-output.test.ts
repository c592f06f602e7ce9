import { expect, test } from '@jest/globals'
import { html, markupText } from '../audit/report/markup.ts'
import { queryOf } from '../audit/site/request.ts'
import type { Page } from '../audit/site/response.ts'
import { sampleLog } from '../test/support/samples/runs.ts'
import { openFile } from '../test/support/sqlite-file.ts'
import { logsPage } from './run-output.ts'
import type { Visit } from './visit.ts'

test('the log of a run that was altered says so first', async () => {
  const log = sampleLog()
  const run = await log.add({ runbook: 'etcd-recover', atMs: Date.now(), steps: { first: {}, second: {} } })
  const fields = queryOf(new URLSearchParams({ from: '1' }))
  const visit = { store: log.store, verify: log.trust, fields, may: () => true } as unknown as Visit
  const text = async () => markupText(html`${((await logsPage(visit, run)) as Page).content}`)
  const before = await text()
  const file = openFile(log.path)
  for (const name of file.prepare(`select name from sqlite_master where type = 'trigger'`).pluck().all())
    file.exec(`drop trigger "${name}"`)
  file.exec('delete from events where seq = 3')
  file.close()
  const after = await text()
  await log.close()
  expect(before).not.toContain('modified')
  expect(after).toMatch(
    /^<div class="box bad"[^>]*>\s*<strong>etcd-recover-demo was modified in the audit log/,
  )
})
