import type { RecoveryRow } from './recovery-row.ts'

/** New columns go at the end, because spreadsheets refer to columns by position. */
const columns = [
  'began',
  'cluster',
  'planned',
  'cause',
  'requester',
  'approvers',
  'outageLeastMs',
  'outageMostMs',
  'lost',
  'lostFrom',
  'lostUntil',
  'outcome',
  'workflow',
  'run',
  'incomplete',
  'kind',
  'emergency',
  'emergencyReason',
  'overrides',
  'auditBypassed',
  'modified',
  'outageMs',
  'outageBasis',
  'outageEvidence',
  'lostCount',
  'lostUnit',
  'lostExact',
  'lostEvidence',
  'restoredKeys',
  'unknownKey',
  'integrity',
  'doubts',
  'reason',
  'summary',
] as const

/** Formats the rows as RFC 4180 CSV. Without the byte order mark, Excel does not detect UTF-8. */
export const recoveriesCsv = (rows: readonly RecoveryRow[]): string =>
  `\uFEFF${[columns, ...rows.map((row) => columns.map((name) => row[name]))].map((cells) => `${cells.map(cellOf).join(',')}\r\n`).join('')}`

/**
 * Escapes a cell. Spreadsheets treat text that starts with certain characters as a formula, and may split a line at a
 * semicolon. Source: OWASP, "CSV Injection". Spreadsheets also convert a name such as `1e5` or `3-4` to a number or a
 * date.
 */
function cellOf(value: RecoveryRow[keyof RecoveryRow]): string {
  if (value === null || typeof value === 'number' || typeof value === 'boolean') return String(value ?? '')
  const text = [value]
    .flat()
    .map((one) => (typeof one === 'object' ? `${one.workflow} (${one.integrity})` : one))
    .join(', ')
    .replace(/\p{C}/gu, ' ')
    .replace(/(^|;)(?=[\s"]*[=+\-@＝＋－＠])/g, "$1'")
  return `"${/^[\d\s.,:/eE-]+$/.test(text) ? "'" : ''}${text.replaceAll('"', '""')}"`
}
