import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { runCommand } from '../../lab/programs/run-command.ts'
import { goEnvironment } from '../../lab/programs/go-build.ts'
import type { RegisterOperation } from './history.ts'

/** Returns Porcupine's verdict: `Ok`, `Illegal`, or `Unknown` after its time limit. Needs Go and the module proxy. */
export async function checkLinearizability(operations: readonly RegisterOperation[]): Promise<string> {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-history-'))
  try {
    const file = join(directory, 'history.json')
    const checker = join(directory, 'checker')
    writeFileSync(file, JSON.stringify(operations))
    const options = {
      cwd: join(__dirname, 'porcupine'),
      env: goEnvironment(),
      timeoutMs: 600_000,
      linesInError: 10,
    }
    await runCommand('go', ['build', '-mod=readonly', '-o', checker], options)
    return (await runCommand(checker, [file], options)).trim()
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
}
