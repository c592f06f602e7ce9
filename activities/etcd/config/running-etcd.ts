import type { RemoteHost } from '../../host/ssh/remote-host.ts'
import { flagOf, type Found } from '../settings/settings-text.ts'
import { shellScript } from '../../common/shell-script.ts'

/**
 * Finds the process that has the database in a data directory open, and returns the settings that it was started with.
 * Returns `undefined` if there is none, or if the host has no `/proc`. Reads only variables that belong to etcd.
 */
export async function readRunningSettings(
  host: RemoteHost,
  dataDir: string,
): Promise<ReadonlyMap<string, Found> | undefined> {
  const argv = ['sh', '-c', `${etcdProcess}! find_etcd "$1" || print_settings`, 'sh', dataDir]
  const { stdout } = await host.exec({ reads: true, prints: 'data', argv, privileged: true })
  return processSettings(stdout)
}

/** Parses the output of `print_settings`. Returns `undefined` if it is empty. */
export function processSettings(output: string): ReadonlyMap<string, Found> | undefined {
  const lines = output.split('\n').filter(Boolean)
  if (lines.length === 0) return undefined
  const ofKind = (kind: string) => lines.filter((line) => line.startsWith(kind)).map((line) => line.slice(1))
  return startedWith(ofKind('-'), ofKind('+'))
}

/**
 * Returns the settings in the arguments and variables of a process. If there is a configuration file, etcd ignores all
 * others, so only `config-file` is returned.
 * Source: etcd 3.4 to 3.7, `config.parse` in etcdmain and `flags.SetFlagsFromEnv`.
 */
export function startedWith(
  words: readonly string[],
  variables: readonly string[],
): ReadonlyMap<string, Found> {
  const set = variables.flatMap((variable): (readonly [string, Found])[] => {
    const [, name = '', value = ''] = /^(\w+)=(.*)$/s.exec(variable) ?? []
    const flag = flagOf(name)
    return flag === undefined || value === '' ? [] : [[flag, { value, way: 'variable', open: false }]]
  })
  const given = flagsIn(words).map(({ flag, value }): readonly [string, Found] => [
    flag,
    { value, way: 'flag', open: false },
  ])
  const all = new Map([...set, ...given])
  const file = all.get('config-file')
  return file ? new Map([['config-file', file]]) : all
}

/** Parses the flags of a command line: `--flag=value`, `--flag value` and `--flag`. */
export function flagsIn(
  words: readonly string[],
): readonly { readonly flag: string; readonly value: string }[] {
  return words.flatMap((word, index) => {
    const [, flag, equals, value = ''] = /^--?([a-z][a-z0-9-]*)(=)?(.*)$/s.exec(word) ?? []
    if (flag === undefined) return []
    if (equals !== undefined) return [{ flag, value }]
    const next = words[index + 1]
    return [{ flag, value: next === undefined || next.startsWith('-') ? 'true' : next }]
  })
}

export const etcdProcess = shellScript('etcd/config/etcd-process.sh')
