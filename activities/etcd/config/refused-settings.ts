import { ActionError } from '../../common/failure.ts'
import type { SettingSource } from '../settings/settings-text.ts'
import { type RemoteHost, whyFailed } from '../../host/ssh/remote-host.ts'
import { askScript } from '../host/ask.ts'

export interface TriedSetting {
  /** Its name as a flag of etcd, such as `quota-backend-bytes`. */
  readonly flag: string
  readonly value: string
  /** The way in which etcd gets the setting; by default a flag. */
  readonly way?: SettingSource
}

export interface RefusedSetting extends TriedSetting {
  /** The error message of etcd. */
  readonly why: string
  /** True if etcd starts without the setting: it ignores unknown variables and unknown keys in its file. */
  readonly ignored: boolean
}

/**
 * Returns the settings that an etcd program on a host does not accept. Runs it with `--version` and each setting: etcd
 * checks its flags first and does not start. This does not find invalid modes and missing files.
 * Source: etcd's `embed` and `etcdmain` packages, 3.4 to 3.7, seen by running.
 */
export async function findRefusedSettings(
  host: RemoteHost,
  program: string,
  settings: readonly TriedSetting[],
): Promise<readonly RefusedSetting[]> {
  const asked = settings.filter(({ value }) => !value.includes('\n'))
  const stdin = asked.map(({ flag, value }) => `--${flag}=${value}\n`).join('')
  const exited = await askScript(host, askEtcdScript, [program], { stdin, timeoutMs: 60_000 })
  if (exited.code !== 0)
    throw new ActionError(`${program} on ${host.name} could not check its settings: ${whyFailed(exited)}.`)
  return exited.stdout.split('\n').flatMap((line) => {
    const [, index, why = ''] = /^(\d+) (.*)$/.exec(line) ?? []
    const setting = asked[Number(index)]
    if (index === undefined || setting === undefined) return []
    const ignored = setting.way !== undefined && setting.way !== 'flag' && /not defined/.test(why)
    return [{ ...setting, why, ignored }]
  })
}

/**
 * Reads one setting a line from stdin. Prints `INDEX WHY` for each setting that etcd does not accept. Tries all at once
 * first, because etcd usually accepts all.
 */
const askEtcdScript = String.raw`
etcd=$1; shift
while IFS= read -r setting; do set -- "$@" "$setting"; done
"$etcd" "$@" --version >/dev/null 2>&1 </dev/null && exit 0
"$etcd" --version >/dev/null 2>&1 </dev/null || { echo "it does not run: $("$etcd" --version 2>&1 </dev/null | head -n 1)" >&2; exit 1; }
n=0
for setting; do
  said=$("$etcd" "$setting" --version 2>&1 </dev/null) || printf '%s %s\n' "$n" "$(printf '%s\n' "$said" | head -n 1)"
  n=$((n + 1))
done
`
