import { z } from 'zod'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { measureSize } from '../../../host/inspect/room.ts'
import type { Exited } from '../../../host/ssh/remote-host.ts'
import { defineAction } from '../../../engine/action/action.ts'
import { type AuthState, authState, authStateIn } from '../../access/database/auth-state.ts'
import { lineOf, snapshotFacts } from '../../access/database/snapshot-script.ts'
import { compareVersions, minorOf, oldest } from '../../access/client/versions.ts'
import { ActionError } from '../../../common/failure.ts'
import { shellScript } from '../../../common/shell-script.ts'
import { readNextVersion } from '../../config/binaries/next-version.ts'
import { readInstalledVersion } from '../../config/binaries/programs.ts'
import { type EtcdHost, etcdHost } from '../../access/host/etcd-host.ts'
import { askScript, readOutput } from '../../access/host/ask.ts'
import { blankOf } from '../../../common/blank.ts'

export const verified = z.strictObject({
  ok: z
    .boolean()
    .describe('True if the snapshot can be restored on this host: `whole`, `fits` and `own` are all true'),
  why: z.string().describe('Why the snapshot cannot be restored. Empty if it can be restored'),
  whole: z.boolean().describe('True if the embedded SHA-256 is correct and etcdutl can read the snapshot'),
  fits: z
    .boolean()
    .describe("True if the host's etcd has the same minor version as the data, or a newer one"),
  own: z
    .boolean()
    .describe('True if the snapshot lists a member that the inventory defines for this cluster'),
  members: z.array(z.string()).describe('Names of the members in the snapshot'),
  revision: z.int().describe('Revision of the snapshot'),
  totalKey: z
    .int()
    .describe(
      'The count reported by etcdutl: keys in 3.6 and later, entries of all buckets in earlier versions',
    ),
  hash: z.string().describe('Hash of the snapshot as etcdutl reports it, eight hex digits'),
  storageVersion: z.string().describe('Storage version of the data; "" before etcd 3.6'),
  etcdVersion: z.string().describe("Version of the host's etcd"),
  sizeBytes: z.int().describe('Size of the file'),
  sha256: z.string().describe('SHA-256 of the whole file'),
  auth: authState.optional().describe('The authentication settings in the snapshot, if they could be read'),
  cannotBump: z
    .array(z.string())
    .default([])
    .describe('The hosts whose restore tool cannot raise the revision'),
})

export const snapshotVerify = defineAction({
  name: 'snapshot.verify',
  title: 'verify the snapshot',
  doc: "Checks a snapshot file on a host. The embedded SHA-256 must be correct, and etcdutl (etcdctl before 3.5) must be able to read the file. The snapshot must list a member of this cluster, and the host's etcd must be new enough for the data. An older etcd either fails to start with newer data or, before 3.6, starts and corrupts the data.",
  effect: 'read',
  needs: ['workHost'],
  subject: ['host', 'cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster to restore'),
    host: z.string().describe('The host that has the snapshot'),
    path: z.string().describe('Path of the snapshot on that host; it must not be encrypted'),
    sha256: z
      .string()
      .regex(/^([0-9a-f]{64})?$/)
      .default('')
      .describe(
        'SHA-256 of the file, if snapshot.distribute has just checked it. Otherwise the file is read again',
      ),
    others: z
      .array(z.string())
      .default([])
      .describe('Additional hosts whose etcd must be new enough for the data'),
  }),
  output: verified,
  example: { cluster: 'demo', host: 'host-1', path: '/var/lib/quorate/backups/demo.db' },
  timeoutMs: 30 * 60_000,
  run: async ({ cluster: name, host: hostName, path, sha256, others }, context) => {
    const host = etcdHost({ cluster: name, host: hostName }, context)
    const [{ etcdVersion, cannotBump }, read] = await Promise.all([
      readTools(host),
      readSnapshot(host, path, sha256),
    ])
    const where = `${path} on ${hostName}`
    if ('damage' in read) return blankOf(verified, { etcdVersion, why: `${where}: ${read.damage}.` })
    const { storageVersion, members } = read
    const elsewhere = await Promise.all(
      others.map(async (other) => {
        const tools = await readTools(etcdHost({ cluster: name, host: other }, context))
        return { ...tools, why: whyTooOld(`The snapshot for ${other}`, tools.etcdVersion, storageVersion) }
      }),
    )
    const tooOld =
      whyTooOld(where, etcdVersion, storageVersion) || (elsewhere.find((one) => one.why)?.why ?? '')
    const foreign = whyForeign(where, host.cluster, members)
    const [fits, own] = [tooOld === '', foreign === '']
    const why = tooOld || foreign
    return {
      ...read,
      ok: fits && own,
      why,
      whole: true,
      fits,
      own,
      etcdVersion,
      cannotBump: [...new Set([...cannotBump, ...elsewhere.flatMap((one) => one.cannotBump)])],
    }
  },
})

/**
 * Returns the older of two etcd versions: the version in binDir, which restores the data, and the version that the
 * service or container runs. `cannotBump` has the host's name if its tool lacks `--bump-revision`, which every release
 * since 3.5.10 has (etcd, CHANGELOG-3.5.md).
 */
async function readTools(host: EtcdHost) {
  const { cluster, remote, layout } = host
  const [next, installed] = await Promise.all([
    cluster.managed ? '' : readNextVersion(host),
    readInstalledVersion(host),
  ])
  const canBump =
    (installed !== '' && compareVersions(installed, '3.5.10') >= 0) ||
    /--bump-revision|^$/.test(
      await readOutput(remote, 'The help of the restore tool', helpScript, [layout.binDir]),
    )
  return { etcdVersion: oldest([next, installed].filter(Boolean)), cannotBump: canBump ? [] : [remote.name] }
}

/** Prints nothing if there is no tool. A plan has yet to install one then, and a run fails while it stages. */
const helpScript = `if [ -x "$1/etcdutl" ]; then tool=etcdutl; else tool=etcdctl; fi
[ -x "$1/$tool" ] || exit 0
ETCDCTL_API=3 "$1/$tool" snapshot restore --help 2>&1`

type SnapshotFacts = ReturnType<typeof snapshotFacts> & {
  readonly members: string[]
  readonly auth?: AuthState
}

/** Returns the facts about a snapshot file, or the evidence that it is damaged. */
export async function readSnapshot(
  host: EtcdHost,
  path: string,
  sha256: string,
): Promise<SnapshotFacts | { readonly damage: string }> {
  const { code, stdout, stderr } = await readOnce(host, path, sha256)
  if (code === 85) return { damage: stderr.trim() }
  if (code !== 0) throw new ActionError(`${path} on ${host.name} could not be read: ${stderr.trim()}`)
  const lines = stdout.split('\n').filter(Boolean)
  const facts = snapshotFacts(lines, host.name)
  const members = lines.flatMap((line) => (line.startsWith('member ') ? [line.slice(7)] : []))
  const auth = authStateIn(stdout)
  return {
    ...facts,
    members,
    ...(auth && { auth }),
    storageVersion: facts.storageVersion || lineOf(lines, 'data'),
  }
}

/** The output of the last successful verification on each host. */
const lastRead = new Map<string, { readonly key: string; readonly exited: Exited }>()

/** Verifies a file, at most once per run if its SHA-256 is known. The restore checks it again. */
async function readOnce(
  { remote, layout, context }: EtcdHost,
  path: string,
  sha256: string,
): Promise<Exited> {
  const words = [layout.binDir, path, sha256]
  const key = [context.run.key, ...words].join('\0')
  const last = lastRead.get(remote.name)
  if (last?.key === key && (await measureSize(remote, path)) !== undefined) return last.exited
  const exited = await askScript(remote, script, words, { timeoutMs: 30 * 60_000 })
  if (exited.code === 0 && sha256 !== '') lastRead.set(remote.name, { key, exited })
  return exited
}

/** Returns an error message if a host's etcd is older than a snapshot's data; "" otherwise. */
export function whyTooOld(where: string, etcdVersion: string, storageVersion: string): string {
  if (storageVersion === '') return ''
  if (etcdVersion !== '' && minorOf(etcdVersion) >= minorOf(storageVersion)) return ''
  return `${where} contains data from etcd ${storageVersion}, but the host has ${etcdVersion === '' ? 'no etcd' : `etcd ${etcdVersion}`}. Install the version that the snapshot was taken with.`
}

function whyForeign(where: string, cluster: Cluster, members: readonly string[]): string {
  // A managing program may rename members.
  if (cluster.managed || members.some((member) => Object.hasOwn(cluster.members, member))) return ''
  const named = members.length === 0 ? 'no members' : members.join(', ')
  return `${where} belongs to a different cluster: it lists ${named} and does not match any member of ${cluster.name}. To restore it anyway, set otherNames or use etcd-recover.`
}

const script = shellScript('etcd/recovery/restore/snapshot-verify.sh')
