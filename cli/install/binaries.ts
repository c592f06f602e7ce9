import { chmodSync, existsSync, readFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { makeDirectory } from '../../disk/durable.ts'
import { programOnPath } from '../../lab/programs/program.ts'
import { findTemporalServer, findTemporalUi } from '../../lab/programs/temporal-server-programs.ts'
import { searchPath, writeOnce } from './machine.ts'

const sqlTool = 'temporal-sql-tool'

const isInstalled = (program: string): boolean => programOnPath(program, searchPath) !== undefined

/** True if the installation builds a missing program. The tables of the user's own server need that server's tool. */
export const isProvided = (program: string, isHelm: boolean): boolean =>
  ['temporal-server', 'ui-server'].includes(program) ||
  (program === sqlTool && (isHelm || !isInstalled('temporal-server')))

/** Builds and installs the parts of Temporal that are missing. Returns the command for its schema tool. */
export async function provideTemporal(isHelm: boolean, say: (line: string) => void): Promise<string> {
  if (isHelm) return isInstalled(sqlTool) ? sqlTool : (await findTemporalServer(say)).sqlTool
  if (!isInstalled('temporal-server')) {
    const built = await findTemporalServer(say)
    installBinary(built.sqlTool, `/usr/local/bin/${sqlTool}`)
    installBinary(built.server, '/usr/local/bin/temporal-server')
  }
  if (!isInstalled('ui-server')) installBinary(await findTemporalUi(say), '/usr/local/bin/ui-server')
  return sqlTool
}

/** Copies a binary for all users, whatever the umask, unless the target exists. */
export function installBinary(from: string, to: string): void {
  makePublic(dirname(to))
  writeOnce(to, readFileSync(from), 0o755)
}

function makePublic(directory: string): void {
  if (existsSync(directory)) return
  makePublic(dirname(directory))
  makeDirectory(directory)
  chmodSync(directory, 0o755)
}
