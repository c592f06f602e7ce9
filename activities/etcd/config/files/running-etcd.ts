import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { flagOf, type Found, type FoundSettings } from '../formats/settings-text.ts'
import { shellScript } from '../../../common/shell-script.ts'
import { askScript } from '../../access/host/ask.ts'
import { flagsIn } from '../formats/flags.ts'

/**
 * Finds the process that has a data directory's database open and returns the settings it was started with. Returns
 * `undefined` if there is no such process or the host has no `/proc`. Reads only etcd's own environment variables.
 */
export async function readRunningSettings(
  host: RemoteHost,
  dataDir: string,
): Promise<FoundSettings | undefined> {
  const script = `${etcdProcess}! find_etcd "$1" || print_settings`
  return processSettings((await askScript(host, script, [dataDir], { prints: 'data' })).stdout)
}

/** Parses the output of `print_settings`. Returns `undefined` if it is empty. */
export function processSettings(output: string): FoundSettings | undefined {
  const lines = output.split('\n').filter(Boolean)
  if (lines.length === 0) return undefined
  const ofKind = (kind: string) => lines.filter((line) => line.startsWith(kind)).map((line) => line.slice(1))
  return startedWith(ofKind('-'), ofKind('+'))
}

/**
 * Extracts the settings from a process's arguments and environment. If a configuration file is given, etcd ignores
 * everything else, so only `config-file` is returned.
 * Source: etcd 3.4 to 3.7, `config.parse` in etcdmain and `flags.SetFlagsFromEnv`.
 */
export function startedWith(words: readonly string[], variables: readonly string[]): FoundSettings {
  const set = variables.flatMap((variable): (readonly [string, Found])[] => {
    const [, name = '', value = ''] = /^(\w+)=(.*)$/s.exec(variable) ?? []
    const flag = flagOf(name)
    return flag === undefined || value === '' ? [] : [[flag, { value, way: 'variable', open: false }]]
  })
  const all = new Map(set)
  for (const { flag, value } of flagsIn(words.map((text) => ({ text }))))
    all.set(flag, { value, way: 'flag', open: false })
  const file = all.get('config-file')
  return file ? new Map([['config-file', file]]) : all
}

const etcdProcess = shellScript('etcd/config/files/etcd-process.sh')
