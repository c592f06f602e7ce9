import { DefaultLogger, type LogEntry, type Logger } from '@temporalio/worker'
import { secrets } from '../../activities/common/redact/secrets.ts'
import { visibleLine, truncatedWithCount } from '../../audit/report/visible.ts'
import { recordOf } from '../../dsl/util/json.ts'

export type LogLevel = 'info' | 'warn' | 'error'

/** The context of a log entry. `docs/how-to/monitor.md` describes the fields. */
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

/** Writes one entry with secrets redacted. In text format, an entry without fields is just its message. */
export type WorkerLog = (level: LogLevel, message: string, fields?: LogFields) => void

export const createLog =
  (format: 'text' | 'json', write: (line: string) => void): WorkerLog =>
  (level, whole, given) => {
    const time = new Date().toISOString()
    // Redact first: JSON escaping would hide a secret that contains a quote or a line break from the redactor.
    const message = truncatedWithCount(secrets.text(whole), longestMessage)
    const fields = given && secrets.json(given)
    if (format === 'json') return write(JSON.stringify({ time, level, message, ...fields }))
    if (fields === undefined) return write(message)
    const about = [fields.run, fields.step ?? fields.action].filter((part) => part !== undefined).join(' ')
    write(visibleLine(`${time} ${level.toUpperCase()} ${message}${about === '' ? '' : ` (${about})`}`))
  }

/** Long enough to list 200 inventory problems. */
const longestMessage = 100_000

/** Forwards warnings from the Temporal SDK without stack traces. Error details are available on the run. */
export const temporalLogger = (log: WorkerLog): Logger =>
  new DefaultLogger('WARN', ({ level, message, meta }: LogEntry) => {
    const { workflowId, activityType, error } = recordOf(meta)
    const [run, action] = [workflowId, activityType].map((one) => (typeof one === 'string' ? one : undefined))
    // A failed step is logged separately, with the step's name.
    if (message === 'Activity failed' && action?.startsWith('quorate.') === false) return
    const reason = error instanceof Error ? `: ${error.message}` : ''
    log(level === 'ERROR' ? 'error' : 'warn', `${message}${reason}`, { run, action })
  })
