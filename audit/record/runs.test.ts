import { expect, test } from '@jest/globals'
import { openFile } from '../../test/support/sqlite-file.ts'
import { recentRuns } from './runs.ts'
import type { Database } from './sql.ts'
import { schema } from './sqlite-schema.ts'

test("a cluster's recent runs are found in an index, and only they are grouped", async () => {
  const file = openFile(':memory:')
  file.exec(schema)
  const plan: string[] = []
  const read: Database['read'] = async (sql, values = []) => {
    for (const { detail } of file.prepare(`explain query plan ${sql}`).all(...values)) plan.push(detail)
    return []
  }
  await recentRuns({ read } as Database, 50, 'prod')
  file.close()
  expect(plan.filter((step) => / events /.test(`${step} `))).toEqual([
    'SEARCH events USING COVERING INDEX events_listed (run=?)',
    'SCAN events USING COVERING INDEX events_listed',
  ])
})
