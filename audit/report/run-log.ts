import { type Json, defined } from '../../dsl/util/json.ts'
import type { AuditEvent, Output } from '../record/event.ts'
import type { Store } from '../record/store.ts'
import { describe } from './event-line.ts'

/** One entry in the log of a run. `quorate logs --json` prints these. Texts come from hosts, so escape them. */
export type LogEntry = { readonly at: string; readonly step?: string } & (
  | (Printed & { readonly kind: 'line'; readonly text: string })
  /** At least this many bytes were printed here and not kept. */
  | (Printed & { readonly kind: 'omitted'; readonly bytes: number })
  /** The start or end of the run or of an attempt at a step, a question, or a decision. */
  | {
      readonly kind: 'event'
      readonly name: AuditEvent['name']
      readonly text: string
      readonly inputs?: Json
      readonly result?: Json
    }
)

interface Printed {
  /** Missing for the worker's machine. */
  readonly host?: string
  readonly stream: 'stdout' | 'stderr'
}

export type OutputEntry = Exclude<LogEntry, { readonly kind: 'event' }>

/** Reads the log of a run from the audit log. Each `read` continues where the last one stopped. */
export class RunLog {
  readonly #run: string
  #seq = 0
  /** The position after the last line of each stream. A worker that attaches to a job records its lines again. */
  readonly #next = new Map<string, number>()
  /** The steps whose current attempt has recorded its output while it ran. */
  readonly #streamed = new Set<string | undefined>()
  /** What the finished jobs of each step's current attempt have printed. */
  readonly #ofJobs = new Map<string | undefined, readonly OutputEntry[]>()
  readonly #showsJobs: boolean
  hasEnded = false

  /**
   * `run` is the run's key. With `showsJobs`, a step that ran no custom command shows what its jobs printed, when it
   * ends. Runs of 0.4.0 and earlier have only that.
   */
  constructor(run: string, showsJobs = false) {
    this.#run = run
    this.#showsJobs = showsJobs
  }

  async *read(store: Store): AsyncGenerator<LogEntry> {
    for await (const { event } of store.events(this.#run, this.#seq)) {
      this.#seq = event.seq
      yield* this.#entriesOf(event)
    }
  }

  #entriesOf(event: AuditEvent): readonly LogEntry[] {
    const { step } = event
    if (event.name === 'output.printed') return this.#lines(event)
    if ('stdout' in event.data && event.data.kind === 'job' && this.#showsJobs) {
      const { argv, stdout, stderr } = event.data
      const lines = [
        ...(isUsersJob(argv) ? endsOf(event, 'stdout', stdout) : []),
        ...endsOf(event, 'stderr', stderr),
      ]
      this.#ofJobs.set(step, [...(this.#ofJobs.get(step) ?? []), ...lines])
    }
    if (!isShown(event)) return []
    this.hasEnded ||= event.name === 'run.ended'
    const entry: Exclude<LogEntry, OutputEntry> = {
      ...placeOf(event),
      kind: 'event',
      name: event.name,
      text: describe(event),
      ...valuesIn(event),
    }
    if (!event.name.startsWith('action.') || event.name === 'action.begun') return [entry]
    const ofJobs = this.#streamed.delete(step) ? [] : (this.#ofJobs.get(step) ?? [])
    this.#ofJobs.delete(step)
    // The stdout of a job that succeeded is for its action to parse, and ends up in the result.
    return [...ofJobs.filter(({ stream }) => entry.result === undefined || stream === 'stderr'), entry]
  }

  #lines(event: Extract<AuditEvent, { name: 'output.printed' }>): readonly OutputEntry[] {
    const { execution, stream, from, lines, sizes } = event.data
    const key = `${event.host} ${execution} ${stream}`
    const next = this.#next.get(key) ?? 0
    const place = { ...placeOf(event), ...defined({ host: event.host }), stream }
    const entries: OutputEntry[] = from > next ? [{ ...place, kind: 'omitted', bytes: from - next }] : []
    let end = from
    for (const [index, text] of lines.entries()) {
      end += sizes[index] ?? 0
      if (end > next) entries.push({ ...place, kind: 'line', text })
    }
    this.#next.set(key, Math.max(next, end))
    this.#streamed.add(event.step)
    return entries
  }
}

/** Only a user's command runs under timeout(1); see `runChanging`. The stdout of other jobs is for Quorate to parse. */
const isUsersJob = (argv: readonly string[]): boolean =>
  /^(?:sudo (?:-\S* )*)?timeout -k /.test(argv.join(' '))

const placeOf = ({ at, step }: AuditEvent) => ({ at, ...defined({ step }) })

const isShown = ({ name }: AuditEvent): boolean =>
  /^(?:run|action|person|record)\./.test(name) && name !== 'run.admitted' && name !== 'run.measured'

function valuesIn(event: AuditEvent): { readonly inputs?: Json; readonly result?: Json } {
  const { data } = event
  if ('with' in data) return { inputs: data.with }
  if ('inputs' in data) return { inputs: data.inputs }
  if ('output' in data) return { result: data.output }
  return 'outputs' in data && data.outputs !== null ? { result: data.outputs } : {}
}

/** Returns the lines that the end of a command has recorded: all of a short output, or both ends of a long one. */
function endsOf(event: AuditEvent, stream: Printed['stream'], output: Output): readonly OutputEntry[] {
  const { head, tail, bytes, lost = 0 } = output
  const place = { ...placeOf(event), ...defined({ host: event.host }), stream }
  const lines = (text: string): readonly OutputEntry[] =>
    text === ''
      ? []
      : text
          .replace(/\r?\n$/, '')
          .split(/\r?\n/)
          .map((line) => ({ ...place, kind: 'line', text: line }))
  const omitted = (count: number): readonly OutputEntry[] =>
    count > 0 ? [{ ...place, kind: 'omitted', bytes: count }] : []
  return [
    ...omitted(lost),
    ...lines(head),
    ...omitted(bytes - Buffer.byteLength(head + tail)),
    ...lines(tail),
  ]
}

/** True for the step at a path, in every iteration or in one, for the steps inside it, and for a step's own ID. */
export function isOfStep(path: string | undefined, wanted: string): boolean {
  const forms = path === undefined ? [] : [path, path.replaceAll(/\[[^\]]*\]/g, '')]
  return forms.some((form) => [`/${wanted}/`, `/${wanted}[`].some((part) => `/${form}/`.includes(part)))
}
