import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { LogFields } from '../../worker/monitoring/log.ts'

export type LogLine = LogFields & Readonly<Record<'time' | 'level' | 'message', string>>

/** Parses the log of a worker with `QUORATE_LOG=json`. Throws if a complete line is not JSON. */
export const logLines = ({ directory }: { readonly directory: string }): readonly LogLine[] =>
  readFileSync(join(directory, 'worker.log'), 'utf8')
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line) as LogLine)

/** Returns `HOST:PORT` of the latest worker that logs into the directory. */
export function listenAddress({ directory }: { readonly directory: string }): string {
  const log = readFileSync(join(directory, 'worker.log'), 'utf8')
  return [...log.matchAll(/Health and metrics: http:\/\/([\d.:]+)/g)].at(-1)?.[1] ?? ''
}

export async function pageOf(worker: { readonly directory: string }, path: string) {
  const answer = await fetch(`http://${listenAddress(worker)}${path}`)
  return { status: answer.status, text: await answer.text() }
}
