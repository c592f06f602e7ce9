import type { SettingSource } from '../formats/settings-text.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { askScript, outputOf } from '../../access/host/ask.ts'

export interface TriedSetting {
  /** The etcd flag name, such as `quota-backend-bytes`. */
  readonly flag: string
  readonly value: string
  /** How the setting is passed to etcd. Defaults to a flag. */
  readonly way?: SettingSource
}

export interface RefusedSetting extends TriedSetting {
  /** etcd's error message. */
  readonly why: string
  /** True if etcd would ignore the setting and still start, as it does for unknown variables and configuration keys. */
  readonly ignored: boolean
}

/**
 * Returns the settings that an etcd binary on a host rejects. Runs the binary with `--version` and each setting, which
 * makes etcd parse its flags without starting. This does not detect invalid modes or missing files.
 * Source: etcd's `embed` and `etcdmain` packages, 3.4 to 3.7, confirmed by running them.
 */
export async function findRefusedSettings(
  host: RemoteHost,
  program: string,
  settings: readonly TriedSetting[],
): Promise<readonly RefusedSetting[]> {
  const asked = settings.filter(({ value }) => !value.includes('\n'))
  const stdin = asked.map(({ flag, value }) => `--${flag}=${value}\n`).join('')
  const exited = await askScript(host, askEtcdScript, [program], { stdin, timeoutMs: 60_000 })
  const output = outputOf(exited, `Could not validate the settings with ${program} on ${host.name}`)
  return output.split('\n').flatMap((line) => {
    const [, index, why = ''] = /^(\d+) (.*)$/.exec(line) ?? []
    const setting = asked[Number(index)]
    if (index === undefined || setting === undefined) return []
    const ignored = setting.way !== undefined && setting.way !== 'flag' && /not defined/.test(why)
    return [{ ...setting, why, ignored }]
  })
}

/**
 * Reads one setting per line from stdin and prints `INDEX WHY` for each one that etcd rejects. Tries them all together
 * first, because they are usually all valid.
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
