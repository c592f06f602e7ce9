import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { RunSnapshot } from '../client/run.ts'
import type { RunStatus } from '../workflows/contract/run-api.ts'
import { homeDirectory } from './home.ts'

/**
 * The questions that commands have shown this user. They tell an answer to the next question from a repeated command.
 * If the file is lost or cannot be written, such an answer needs `--ask`.
 */
const fileOf = (environment: NodeJS.ProcessEnv): string => join(homeDirectory(environment), 'shown-questions')

const lineOf = ({ run, view }: RunStatus): string => `${run.key} ${view.waiting?.ask}`

const mostKept = 100

function readShown(environment: NodeJS.ProcessEnv): readonly string[] {
  try {
    return readFileSync(fileOf(environment), 'utf8').split('\n')
  } catch {
    return []
  }
}

export const wasShown = (environment: NodeJS.ProcessEnv, status: RunStatus): boolean =>
  readShown(environment).includes(lineOf(status))

export function noteShown(environment: NodeJS.ProcessEnv, run: RunSnapshot | undefined): void {
  const { status } = run ?? {}
  // A first question follows no decision.
  if (!status || (status.view.waiting?.ask ?? 0) < 2 || wasShown(environment, status)) return
  try {
    mkdirSync(homeDirectory(environment), { recursive: true, mode: 0o700 })
    writeFileSync(
      fileOf(environment),
      [...readShown(environment), lineOf(status)].slice(-mostKept).join('\n'),
    )
  } catch {
    // See above.
  }
}
