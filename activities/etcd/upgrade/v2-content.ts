import type { EtcdHost } from '../host/etcd-host.ts'
import { askScript } from '../host/ask.ts'

/**
 * Checks whether a member of 3.5 has keys in its v2 store, with which 3.6 does not start. Returns a sentence, or "" if it
 * has none. Uses the host's own etcdutl, which does not change the data of a running member.
 * Source: `etcdutl check v2store` of 3.5.32 and later. Seen with 3.6.16: it panics on such keys in its log, and exits on
 * such keys in its snapshot unless `--v2-deprecation=write-only-skip-check` is set.
 */
export async function readV2Content(
  { name: host, remote, layout: { binDir, dataDir } }: EtcdHost,
  member: Pick<V2Answer, 'name' | 'skipsCheck'>,
  walDir: string | undefined,
): Promise<string> {
  const words = [`${binDir}/etcdutl`, dataDir, ...(walDir === undefined ? [] : ['--wal-dir', walDir])]
  const { code, stdout, stderr } = await askScript(remote, checkScript, words, { timeoutMs: 120_000 })
  const said = `${stderr.trim()}\n${stdout.trim()}`.trim().split('\n').at(-1)?.trim() ?? ''
  return v2Obstacle({ ...member, host, binDir, code, said })
}

interface V2Answer {
  readonly name: string
  readonly host: string
  /** True if the member is set to ignore such keys: `--v2-deprecation=write-only-skip-check`. */
  readonly skipsCheck: boolean
  readonly binDir: string
  readonly code: number
  /** The last line that etcdutl printed. */
  readonly said: string
}

/** Interprets the output of `etcdutl check v2store`. Returns the obstacle as a sentence, or "". Pure. */
export function v2Obstacle({ name, host, skipsCheck, binDir, code, said }: V2Answer): string {
  if (code === 0 && said.includes('No custom content')) return ''
  // Keys in the log crash 3.6 even if its check is off, so this comes first.
  if (/content in (both v2store and )?WAL/.test(said)) {
    return `${name} has keys of the v2 store in its log, and they crash etcd 3.6 (${said}). Restart it on 3.5 with --snapshot-count=1, write a few keys so that it takes a new raft snapshot, and restore the setting.`
  }
  if (said.includes('custom content')) {
    return skipsCheck
      ? ''
      : `${name} has keys of the v2 store, and etcd 3.6 does not start with them (${said}). Move them to v3; or, if they may be lost, set --v2-deprecation=write-only-skip-check on every member with etcd-reconfigure.`
  }
  return `${name} could not be checked for keys of the v2 store (${said || `exit code ${code}`}): install etcdutl 3.5.32 or later in ${binDir} on ${host}.`
}

/** Arguments: etcdutl, data directory, flags. Checks a second time after an error, because a snapshot may just be written. */
const checkScript = String.raw`
program=$1; data=$2; shift 2
[ -x "$program" ] || { echo "there is no $program" >&2; exit 1; }
"$program" check v2store --data-dir "$data" "$@" 2>&1 && exit 0
sleep 1
"$program" check v2store --data-dir "$data" "$@" 2>&1
`
