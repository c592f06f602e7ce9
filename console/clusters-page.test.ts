import { expect, test } from '@jest/globals'
import { openSqliteStore } from '../audit/record/sqlite.ts'
import type { NewEvent } from '../audit/record/event.ts'
import { eventHeader } from '../audit/record/from-run.ts'
import { html, markupText } from '../audit/report/markup.ts'
import { queryOf } from '../audit/site/request.ts'
import { inspection } from '../dsl/policy/permit.ts'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { clustersPage } from './clusters-page.ts'
import type { Visit } from './visit.ts'

/** Renders the page after an inspection that reported this many findings. */
async function pageWith(count: number): Promise<string> {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-console-'))
  const store = openSqliteStore(join(directory, 'audit.db'))
  try {
    const run = { id: 'inspect', key: 'inspect' }
    const began = { runbook: inspection, cluster: 'demo', program: await store.putBlob(Buffer.from('{}')) }
    const output = { etcd: {}, findings: Array.from({ length: count }, () => ({ message: 'A finding.' })) }
    await store.append([
      { ...eventHeader(run, 'began'), name: 'run.began', data: began },
      { ...eventHeader(run, 'survey'), name: 'action.done', action: 'etcd.survey', data: { output } },
    ] as unknown as NewEvent[])
    const { content } = await clustersPage({
      store,
      inventory: { clusters: { demo: { name: 'demo', members: {} } } },
      fields: queryOf(new URLSearchParams()),
      files: { programs: async () => new Map() },
      connection: { taskQueue: 'quorate', ask: async () => [] },
      may: () => true,
    } as unknown as Visit)
    return markupText(html`${content}`)
  } finally {
    await store.close()
    rmSync(directory, { recursive: true })
  }
}

test.each([
  [6, 'The check reported 1 more finding.'],
  [7, 'The check reported 2 more findings.'],
])('a cluster with %i findings shows five and counts the others', async (count, text) => {
  expect(await pageWith(count)).toContain(text)
})
