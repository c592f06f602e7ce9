import { basename } from 'node:path/posix'
import { z } from 'zod'
import { managingPrograms } from '../../../../dsl/etcd/managers.ts'
import { no, yes } from '../../../common/answer.ts'
import { ActionError } from '../../../common/failure.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { problemsOf } from '../../../common/problems.ts'
import { defineAction, type Precondition } from '../../../engine/action/action.ts'
import { plainName } from '../../../host/files/shell-functions.ts'
import { loginReadable } from '../../backup/snapshots/etcdctl-access.ts'
import { exportKey, type ExportMarker } from '../../backup/snapshots/exported.ts'
import { directoryOf, hostFiles } from '../../backup/snapshots/files.ts'
import { askStatus } from '../../backup/snapshots/member-status.ts'
import { readRepository } from '../../backup/snapshots/repository.ts'
import { openToken, tokenFits, tokenDecryptable } from '../../backup/snapshots/server-token.ts'
import { tagOf } from '../../backup/snapshots/snapshot.ts'
import { whyWorkHostUnfit } from '../../backup/snapshots/work-host.ts'
import { noPoint, restorePoint } from '../../backup/continuous/point.ts'
import { etcdErrorOf } from '../../access/client/errors.ts'
import { type EtcdHost, etcdHost, memberHosts } from '../../access/host/etcd-host.ts'
import type { KnownServers } from '../../applications/patroni/hold.ts'
import { programsInstalled, roomForScratch } from './preconditions.ts'
import { knownTo, longSeconds, readData, replaceIn, shortSeconds } from './replace-leases.ts'
import { scratchLimitMs, withScratchEtcd } from '../../access/temporary/scratch.ts'
import { expectedBackups } from '../../backup/history/expected.ts'

const input = z.strictObject({
  cluster: z.string().describe('The managed cluster'),
  host: z.string().describe('The host that has the snapshot'),
  path: z.string().describe('Path of the verified snapshot on that host'),
  revision: z.int().min(0).describe('The revision of that file, from snapshot.verify'),
  point: restorePoint.describe('The restore point that the snapshot represents'),
  byTime: z
    .boolean()
    .default(false)
    .describe(
      'True if the point was chosen by its time. That is required if the backups show a loss of writes',
    ),
  keepLeases: z
    .boolean()
    .default(false)
    .describe('Leave the leases as they are, so that old locks can return'),
})

const clusterManaged: Precondition<{ readonly cluster: string }> = {
  name: 'cluster-managed',
  requires: 'Another program manages the cluster.',
  inputs: ['cluster'],
  check: async ({ cluster }, { inventory }) =>
    clusterNamed(inventory, cluster).managed
      ? yes
      : no(`Quorate can restore ${cluster} itself. Use etcd-restore-to-time.`),
}

/** The cluster can keep accepting writes until the file is restored. This allows 1,000 a second for 11 days. */
const revisionMargin = 1e9

export const snapshotExport = defineAction({
  name: 'snapshot.export',
  title: 'export the snapshot',
  doc: "Writes a snapshot for the managing program to exports/ in a host's work directory. Raises the revision by a billion above the highest known one, marks earlier revisions as compacted, and replaces the leases as leases.replace does. Adds the key quorate/export, by which the restore is recognized later. Then restores the file to a temporary etcd and checks it. A saved server token is written next to it. Neither file is encrypted. Does not change the cluster.",
  effect: 'change',
  needs: ['workHost'],
  subject: ['host', 'cluster'],
  input,
  output: z.strictObject({
    path: z.string().describe('The exported file'),
    sha256: z.string().describe('Its SHA-256'),
    revision: z.int().describe('The revision at which the restored cluster will start'),
    keys: z.int().describe('The number of keys, including those that Quorate added'),
    leasedKeys: z.int().describe('The number of keys that have a lease'),
    tokenPath: z.string().describe('The server token; "" if the backup has none that matches'),
    instructions: z.array(z.string()).describe('The steps that restore the file'),
  }),
  example: {
    cluster: 'demo',
    host: 'worker',
    path: '/var/lib/quorate/restore/demo.db',
    revision: 1200,
    point: noPoint,
  },
  timeoutMs: scratchLimitMs,
  preconditions: [clusterManaged, loginReadable, tokenDecryptable, programsInstalled, roomForScratch],
  run: async (asked, context) => {
    const host = etcdHost(asked, context)
    const { cluster, remote } = host
    const { token, ...origin } = await readOrigin(host, asked)
    const path = `${remote.workDir}/exports/${plainName(cluster.name)}-r${asked.point.revision}-${tagOf(context)}.db`
    const patroni = await knownTo(asked, context)
    const [files, request] = [
      hostFiles(remote, context.signal),
      { ...asked, ...origin, patroni, result: path },
    ]
    try {
      const made = (await write(host, request, shortSeconds)) ?? (await write(host, request, longSeconds))
      if (!made) throw new ActionError('Leases expired while they were being replaced. Try again.')
      const { isOnHold, unplaced, ...figures } = made
      const fits = await verify(host, { ...made, path, token })
      const tokenPath = fits ? `${path}.token` : ''
      if (token && fits) await files.put(tokenPath, token)
      const instructions = problemsOf(
        token !== undefined &&
          !fits &&
          'The saved server token does not match this data, so it was not exported.',
        unplaced.length > 0 &&
          `Stop Patroni on ${unplaced.join(', ')}, whose keys are unknown and not on hold. After the restore, start its last primary first.`,
        managingPrograms[cluster.managed?.by ?? 'other'].restore(
          basename(path),
          basename(tokenPath),
          cluster.managed?.logins.flatMap((name) => cluster.etcd[name]?.dataDir ?? []),
        ),
        isOnHold && `Let Patroni choose a primary: quorate run etcd-resume-patroni -c ${cluster.name}`,
        `Record the new timeline: quorate run etcd-backup -c ${cluster.name}`,
        'Delete the exported files and their copies, because they are not encrypted.',
      )
      return { ...figures, path, tokenPath, instructions }
    } catch (error) {
      await files.remove(directoryOf(path), [basename(path)]).catch(() => undefined)
      throw error
    }
  },
})

/** Places the export in the cluster's history. Works while all members are down. */
async function readOrigin(host: EtcdHost, { point, revision, byTime }: z.output<typeof input>) {
  const { cluster, context } = host
  const [{ backups, timelines, lineage }, statuses] = await Promise.all([
    readRepository(context, cluster),
    Promise.all(memberHosts(cluster, context).map(askStatus)),
  ])
  const base = backups.find((one) => one.host === point.host && one.path === point.path)?.manifest
  if (!base) throw new ActionError(`The manifest of ${point.path} on ${point.host} could not be read.`)
  const present = { clusterId: lineage.eras[0]?.clusterId ?? '' }
  const lost = expectedBackups({ backups, timelines }, present, () => true).find(
    (one) => one.wasUndone || one.clusterId !== present.clusterId,
  )
  if (lost && !byTime)
    throw new ActionError(
      `${cluster.name} lost writes after its backup of ${lost.at}. Set time to a moment before the loss. See \`quorate backups ${cluster.name}\`.`,
    )
  const unfit = await whyWorkHostUnfit(host, host.name, base.version)
  if (unfit) throw new ActionError(unfit)
  const known = [point, ...statuses, ...backups.map(({ manifest }) => manifest)]
  const marker: ExportMarker = {
    quorate: 'export/1',
    cluster: cluster.name,
    // A cluster that was set up again has no history of its own.
    replaces: lineage.eras.find(({ id }) => lineage.record(id))?.id ?? point.timeline,
    parent: point.timeline,
    revision: point.revision,
    run: context.run.key,
    exportedMs: Date.now(),
  }
  return {
    marker,
    bump:
      known.reduce((most, one) => Math.max(most, one?.revision ?? 0), revision) - revision + revisionMargin,
    token: base.token === undefined ? undefined : await openToken(cluster, base.token),
  }
}

type Writing = z.output<typeof input> & {
  marker: ExportMarker
  bump: number
  result: string
  patroni: KnownServers
}

/** Returns undefined if a new lease expired before the data was saved. */
function write({ cluster, context }: EtcdHost, request: Writing, leastSeconds: number) {
  const options = { signal: context.signal, timeoutMs: scratchLimitMs }
  const { keepLeases, marker, bump } = request
  context.progress({ text: 'raising the revision' })
  return withScratchEtcd(context, { ...request, cluster }, async (scratch) => {
    const { endpoint } = scratch
    // The alarms refer to members that the restored cluster may not have.
    for (const alarm of await endpoint.alarms(options)) await endpoint.disarm(alarm, options)
    const data = await readData(scratch, context, request.revision + bump, request.patroni)
    const written = await endpoint.put(exportKey, Buffer.from(JSON.stringify(marker)), options)
    const replaced = keepLeases ? written : await replaceIn(scratch, context, data, leastSeconds)
    if (!replaced) return undefined
    const { keys } = await endpoint.count(Buffer.alloc(0), replaced.revision, options)
    context.progress({ text: 'saving the snapshot' })
    const { sha256, revision } = await scratch.save()
    if (revision > replaced.revision && !keepLeases) return undefined
    const isOnHold = !keepLeases && data.patroni.length > 0
    return {
      sha256,
      revision: replaced.revision,
      keys,
      leasedKeys: data.leased.length,
      isOnHold,
      unplaced: data.unplaced,
    }
  })
}

/** Restores the file as the managing program will. Throws if it differs, and returns whether the token matches it. */
function verify(
  { name: host, cluster, context }: EtcdHost,
  {
    path,
    revision,
    keys,
    token,
  }: { path: string; revision: number; keys: number; token: Buffer | undefined },
): Promise<boolean> {
  context.progress({ text: 'testing the exported file' })
  return withScratchEtcd(context, { cluster, host, path }, async ({ endpoint }) => {
    const { signal } = context
    const counted = await endpoint.count(Buffer.alloc(0), revision, { signal, timeoutMs: scratchLimitMs })
    if (counted.keys !== keys)
      throw new ActionError(`The export has ${counted.keys} keys instead of ${keys}.`)
    if (
      (await etcdErrorOf(endpoint.key(exportKey, revision - revisionMargin / 2, { signal })))?.code !==
      'compacted'
    )
      throw new ActionError('The export still serves old revisions, so watchers would miss the restore.')
    return token !== undefined && tokenFits(token, endpoint.keyspace(signal))
  })
}
