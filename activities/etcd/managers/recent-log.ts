import { oneLine } from '../../../dsl/util/text.ts'
import { etcdErrorCode, explainEtcd } from '../client/errors.ts'
import { hasFailed, judgeLog, latestLines, messageIn } from './exit-cause.ts'

/** Quotes and explains what went wrong in the latest start. Returns "" if nothing did. */
export function explainLog(log: string): string {
  const start = judgeLog(log)
  if (hasFailed(start)) return `${start.text} ${wayOut(start.line)}`.trim()
  if (start.cause === 'stopped') return ''
  // `info` lines contain words that mean a failure elsewhere, such as "local server is not leader".
  const known = latestLines(log).findLast(
    (line) => !/"level":"(info|debug)"| [ID] \| /.test(line) && wayOut(line) !== '',
  )
  return known === undefined ? '' : `etcd's log says "${oneLine(messageIn(known), 300)}". ${wayOut(known)}`
}

/** In a start, "permission denied" is about a file, and not about etcd's access control. */
export const wayOut = (words: string): string =>
  etcdErrorCode(words) === 'permissionDenied' ? '' : explainEtcd(words)
