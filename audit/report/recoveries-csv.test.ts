import { expect, test } from '@jest/globals'
import { recoveriesCsv } from './recoveries-csv.ts'
import type { RecoveryRow } from './recovery-row.ts'

const row = (cluster: string) =>
  ({ cluster, approvers: ['ada', 'grace'], outageLeastMs: 5, outageMostMs: null }) as unknown as RecoveryRow

test.each([
  ['prod', '"prod"'],
  ['=1+1', `"'=1+1"`],
  ['\t@SUM(A1)', `"' @SUM(A1)"`],
  ['a;-2+3', `"a;'-2+3"`],
  ['1e5', `"'1e5"`],
  ['a "b",\r\nc', '"a ""b"",  c"'],
])('%j stays text in a spreadsheet', (cluster, cell) => {
  const [, line = ''] = recoveriesCsv([row(cluster)]).split('\r\n')
  expect(line).toContain(`,${cell},`)
  expect(line).toContain(',"ada, grace",5,,')
})
