import type { EtcdHost } from '../../access/host/etcd-host.ts'
import { askScript } from '../../access/host/ask.ts'

/**
 * Checks whether a 3.5 member has v2 store keys, which prevent 3.6 from starting. Returns a message, or "" if there are
 * none. Uses the host's etcdutl, which does not modify a running member's data.
 * Source: `etcdutl check v2store` in 3.5.32 and later. Observed with 3.6.16: it panics on v2 keys in its log, and exits
 * on v2 keys in its snapshot unless `--v2-deprecation=write-only-skip-check` is set.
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
  /** True if the member is configured to ignore v2 keys: `--v2-deprecation=write-only-skip-check`. */
  readonly skipsCheck: boolean
  readonly binDir: string
  readonly code: number
  /** The last line that etcdutl printed. */
  readonly said: string
}

/** Interprets the output of `etcdutl check v2store`. Returns a message if the upgrade is blocked, or "". */
export function v2Obstacle({ name, host, skipsCheck, binDir, code, said }: V2Answer): string {
  if (code === 0 && said.includes('No custom content')) return ''
  // Test first for v2 keys in the log, because they crash 3.6 even if its v2 check is disabled.
  if (/content in (both v2store and )?WAL/.test(said)) {
    return `${name} has v2 store keys in its log, which would crash etcd 3.6 (${said}). Restart it on 3.5 with --snapshot-count=1, write a few keys so that it takes a new raft snapshot, and then restore the original setting.`
  }
  if (said.includes('custom content')) {
    return skipsCheck
      ? ''
      : `${name} has v2 store keys, which would prevent etcd 3.6 from starting (${said}). No snapshot has them. Migrate them to v3 or, if they can be discarded, save them through the v2 API and set --v2-deprecation=write-only-skip-check on every member with etcd-reconfigure.`
  }
  return `Could not check ${name} for v2 store keys (${said || `exit code ${code}`}). Install etcdutl 3.5.32 or later in ${binDir} on ${host}.`
}

/** Arguments: etcdutl, data directory, flags. Retries once on error, in case etcd was writing a snapshot. */
const checkScript = String.raw`
program=$1; data=$2; shift 2
[ -x "$program" ] || { echo "$program not found" >&2; exit 1; }
"$program" check v2store --data-dir "$data" "$@" 2>&1 && exit 0
sleep 1
"$program" check v2store --data-dir "$data" "$@" 2>&1
`
