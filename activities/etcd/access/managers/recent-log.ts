import { oneLine } from '../../../../dsl/util/text.ts'
import { etcdErrorCode, explainEtcd } from '../client/errors.ts'
import { hasFailed, judgeLog, latestLines, messageIn } from './exit-cause.ts'

/** Quotes and explains what went wrong, given the log since a start that failed. Returns "" if the log shows nothing. */
export function explainLog(log: string): string {
  const start = judgeLog(log, { ofFailedStart: true })
  if (hasFailed(start)) return `${start.text} ${wayOut(start.line)}`.trim()
  if (start.cause === 'stopped') return ''
  // `info` lines can contain phrases that would otherwise indicate a failure, such as "local server is not leader".
  const known = latestLines(log).findLast(
    (line) => !/"level":"(info|debug)"| [ID] \| /.test(line) && wayOut(line) !== '',
  )
  return known === undefined ? '' : `etcd's log says "${oneLine(messageIn(known), 300)}". ${wayOut(known)}`
}

/** Suggests a fix for a log message. At startup, "permission denied" refers to a file, not to etcd's access control. */
export const wayOut = (words: string): string =>
  etcdErrorCode(words) === 'permissionDenied' ? '' : explainEtcd(words)
