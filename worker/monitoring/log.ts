import { DefaultLogger, type LogEntry, type Logger } from '@temporalio/worker'
import { secrets } from '../../activities/common/redact/secrets.ts'
import { oneLine, shortened } from '../../audit/report/visible.ts'
import { recordOf } from '../../dsl/util/json.ts'

export type LogLevel = 'info' | 'warn' | 'error'

/** What a line is about. `docs/monitor.md` describes the fields. */
export interface LogFields {
  readonly run?: string | undefined
  readonly runbook?: string | undefined
  readonly cluster?: string | undefined
  readonly step?: string | undefined
  readonly action?: string | undefined
  readonly host?: string | undefined
  readonly attempt?: number | undefined
  readonly outcome?: string | undefined
  readonly ms?: number | undefined
}

/** Writes one entry without secrets. As text, an entry without fields is only its message. */
export type WorkerLog = (level: LogLevel, message: string, fields?: LogFields) => void

export const createLog =
  (format: 'text' | 'json', write: (line: string) => void): WorkerLog =>
  (level, whole, given) => {
    const time = new Date().toISOString()
    // JSON would hide a secret from the redaction if it has a quote or a line break.
    const message = shortened(secrets.text(whole), longestMessage)
    const fields = given && secrets.json(given)
    if (format === 'json') return write(JSON.stringify({ time, level, message, ...fields }))
    if (fields === undefined) return write(message)
    const about = [fields.run, fields.step ?? fields.action].filter((part) => part !== undefined).join(' ')
    write(oneLine(`${time} ${level.toUpperCase()} ${message}${about === '' ? '' : ` (${about})`}`))
  }

/** Enough for the 200 problems of an inventory. */
const longestMessage = 100_000

/** Passes on the warnings of Temporal's SDK, without a stack trace. The run has the details of its errors. */
export const temporalLogger = (log: WorkerLog): Logger =>
  new DefaultLogger('WARN', ({ level, message, meta }: LogEntry) => {
    const { workflowId, activityType, error } = recordOf(meta)
    const [run, action] = [workflowId, activityType].map((one) => (typeof one === 'string' ? one : undefined))
    // A step that fails has a line of its own, which names the step.
    if (message === 'Activity failed' && action?.startsWith('quorate.') === false) return
    const reason = error instanceof Error ? `: ${error.message}` : ''
    log(level === 'ERROR' ? 'error' : 'warn', `${message}${reason}`, { run, action })
  })
