import { randomUUID } from 'node:crypto'
import type { EventData } from '../../../audit/record/event.ts'
import type { OutputPiece, OutputStream } from '../../common/output-piece.ts'
import { secrets } from '../../common/redact/secrets.ts'
import { Tail } from '../../host/ssh/tail.ts'
import type { OutputSource, ShowOutput } from '../action/action.ts'
import { outputLimits, type Segment, StreamLog } from './stream-log.ts'

/** Queues an event for the audit log. */
type Write = (data: EventData['output.printed'], host: string | undefined) => void

/** Receives what a command prints. */
interface Listener {
  print(piece: OutputPiece): void
  close(): void
}

const writeEveryMs = 500

/** Records what the commands of one attempt at a step print, while they run. */
export function stepOutput(write: Write, isGate: boolean) {
  const budgets = { stdout: { spent: 0 }, stderr: { spent: 0 } }
  const open = new Set<Listener>()

  function listen({ host, received }: OutputSource): Listener {
    const streams = new Map<string, OpenStream>()
    const flush = (take: (stream: OpenStream) => readonly Segment[]): void => {
      for (const one of streams.values())
        for (const segment of take(one))
          write({ execution: one.execution, stream: one.stream, ...segment }, host)
    }
    const timer = setInterval(() => flush(({ log }) => log.take(performance.now())), writeEveryMs).unref()
    const listener: Listener = {
      print({ execution, stream, from, bytes, outlivesCaller = false }) {
        if (!open.has(listener)) return
        const key = `${stream} ${execution}`
        const log = streams.get(key)?.log ?? new StreamLog(secrets.byLine(received), budgets[stream])
        streams.set(key, { execution, stream, log, outlivesCaller })
        log.push(from, bytes)
      },
      close() {
        clearInterval(timer)
        if (open.delete(listener)) flush(({ log, outlivesCaller }) => log.finish(!outlivesCaller))
      },
    }
    open.add(listener)
    return listener
  }

  const running = new Set<Listener>()
  let listenToPoll = pollListeners(listen)
  const show: ShowOutput = async (source, run) => {
    const listener = isGate ? listenToPoll(source) : listen(source)
    running.add(listener)
    try {
      return await run((piece) => listener.print(piece))
    } finally {
      if (running.delete(listener)) listener.close()
    }
  }
  return {
    show,
    /** Records the rest, also of commands that are still being stopped. */
    close(): void {
      for (const listener of running) listener.close()
      running.clear()
      for (const listener of open) listener.close()
      listenToPoll = pollListeners(listen)
    },
  }
}

interface OpenStream {
  readonly execution: string
  readonly stream: OutputStream
  readonly log: StreamLog
  readonly outlivesCaller: boolean
}

/**
 * Joins the polls of a gate into one execution, so that they share its limits. A poll is added when it has finished,
 * unless it printed the same as the one before.
 */
function pollListeners(listen: (source: OutputSource) => Listener): (source: OutputSource) => Listener {
  const execution = randomUUID()
  const next = { stdout: 0, stderr: 0 }
  const previous = { stdout: '', stderr: '' }
  let joined: Listener | undefined
  return (source) => {
    const tails = { stdout: new Tail(outputLimits.end), stderr: new Tail(outputLimits.end) }
    return {
      print: ({ stream, bytes }) => tails[stream].push(bytes),
      close() {
        for (const stream of ['stdout', 'stderr'] as const) {
          const [text, before] = [tails[stream].text(), previous[stream]]
          previous[stream] = text
          if (text === '' || text === before) continue
          const bytes = Buffer.from(text.endsWith('\n') ? text : `${text}\n`)
          const from = next[stream] + tails[stream].lostBytes
          next[stream] = from + bytes.length
          joined ??= listen(source)
          joined.print({ execution, stream, from, bytes })
        }
      },
    }
  }
}
