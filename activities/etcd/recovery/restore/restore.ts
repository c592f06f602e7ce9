import { z } from 'zod'
import { memberMoved } from '../../../../dsl/inventory/cluster-model.ts'
import { defineAction } from '../../../engine/action/action.ts'
import { lineOf, snapshotRevision } from '../../access/database/snapshot-script.ts'
import { readDataDirectories } from '../../access/host/data-directories.ts'
import { movable } from '../../operations/data/preconditions.ts'
import { ActionError } from '../../../common/failure.ts'
import { logInPlace } from '../../config/files/logs-elsewhere.ts'
import { acknowledgeUnreachable } from '../../quorum/guards/acknowledge.ts'
import { othersFenced } from './fence.ts'
import {
  findDataOwner,
  ownerKnown,
  programsUnlessStaged,
  roomForRestore,
  runbookForLoss,
  targetEmpty,
} from './preconditions.ts'
import { dataLoss, loss } from './data-loss.ts'
import { snapshotForMember, stageSnapshot, stageWords } from './restore-stage.ts'
import { etcdHost, runScript } from '../../access/host/etcd-host.ts'
import { shellScript } from '../../../common/shell-script.ts'

export const restoreSnapshot = defineAction({
  name: 'etcd.restore',
  title: 'restore the snapshot',
  replaces: 'cluster',
  doc: "Creates a member's data directory from a snapshot on its host. The restore uses the full initial cluster and a token unique to this run, so the cluster and its members get new IDs and never mix with old members. The snapshot is restored into a directory on the data disk, unless etcd.restore.stage has already done so. Existing data is never overwritten. If `bumpBy` is set and the host's etcdutl supports it, the revision is bumped and older revisions are marked as compacted. This ensures that watches never see a revision twice.",
  effect: 'change',
  needs: ['host', 'process'],
  names: { member: 'anyMember' },
  subject: ['host', 'member'],
  input: snapshotForMember.extend({
    owner: z
      .string()
      .default('')
      .describe(
        'The USER:GROUP that will own the data. Used only if the etcd user cannot be determined on the host',
      ),
    acknowledgeUnreachable,
    loss,
  }),
  output: z.strictObject({
    path: z.string().describe('The data directory'),
    memberId: z.string().describe('ID of the new member, lower-case hex'),
    clusterId: z.string().describe('ID of the new cluster, lower-case hex'),
    revision: z.int().describe('The revision of the snapshot'),
    bumpedBy: z.int().describe('Amount added to the revision; 0 if etcdutl does not support bumping'),
  }),
  example: stageSnapshot.example,
  timeoutMs: 60 * 60_000,
  harm: dataLoss,
  predict: ({ member, host }, model) => memberMoved(model, member, host),
  preconditions: [
    runbookForLoss,
    logInPlace,
    othersFenced,
    movable,
    targetEmpty,
    programsUnlessStaged,
    ownerKnown,
    roomForRestore,
  ],
  run: async (asked, context) => {
    const host = etcdHost(asked, context)
    const { dataDir } = host.layout
    const owner = await findDataOwner(host, asked.owner)
    const { stdout } = await runScript(host, script, ['restore', ...stageWords(host, asked), owner])
    const lines = stdout.split('\n').filter(Boolean)
    const revision = snapshotRevision(lines, asked.host)
    const identity = (await readDataDirectories(host.remote, host.layout)).inPlace?.identity
    if (!identity)
      throw new ActionError(
        `The restored data in ${dataDir} on ${asked.host} has no write-ahead log. Move it aside and retry.`,
      )
    return { path: dataDir, ...identity, revision, bumpedBy: Number(lineOf(lines, 'bumped')) }
  },
})

const script = shellScript('etcd/recovery/restore/restore.sh')
