import { z } from 'zod'
import { commandText } from '../../../../dsl/program/named-command.ts'
import { loss } from '../../../../views/recovery-decision.ts'
import { restorePoint } from '../../backup/continuous/point.ts'
import { acknowledgeUnreachable } from '../../quorum/guards/acknowledge.ts'
import { backupCopy, type Copy, copy, databaseCopy, survivorCopy } from '../survey/copy.ts'
import { survey } from '../survey/survey-view.ts'

const [text, whole] = [z.string(), z.int()]

/** The request of the operator and the runbook. */
export const recoveryRequest = z.strictObject({
  cluster: text.describe('The cluster'),
  accepts: z
    .enum(['down', 'serving', 'kubernetes', 'any'])
    .default('any')
    .describe(
      'The clusters that the runbook is for. "kubernetes": down, with a control plane, and in need of a restore',
    ),
  way: z.enum(['recommended', 'start', 'survivor', 'snapshot']).default('recommended').describe('The method'),
  host: text.default('').describe('The host whose data to use; "" if the operator has named none'),
  directory: text.default('').describe('A data directory on that host that was moved aside'),
  snapshotHost: text.default('').describe('The host of the snapshot to use'),
  snapshotPath: text.default('').describe('The path of that snapshot'),
  point: restorePoint.nullish().describe('An earlier state to go back to, from backup.point'),
  since: z
    .object({ revision: whole, created: whole, changed: whole, older: whole, names: z.array(text) })
    .nullish()
    .describe('The writes made since that state, from keys.since'),
  acknowledgeUnreachable,
  approved: z.boolean().default(false).describe('True if the loss is approved in advance'),
  prepare: z.boolean().default(true).describe('False if nothing may change before the approval'),
  identity: z.enum(['new', 'same']).default('new').describe('Whether a survivor gets a new cluster ID'),
  bump: whole.min(0).default(1e9).describe('Minimum amount to bump the revision by. 0 leaves it unchanged'),
  keys: whole.default(-1).describe('The number of keys in the snapshot; -1 to rely on its manifest'),
  keepLeases: z.boolean().default(false).describe("Restore leases and Patroni's keys as they are"),
  otherNames: z
    .enum(['ask', 'refuse', 'accept'])
    .default('ask')
    .describe('What to do about a snapshot whose member names match none in the inventory'),
})

const start = z.strictObject({
  kind: z.literal('start').describe('The members keep their data'),
  hosts: z.array(text).describe('The hosts to start etcd on; none if only the control plane is stopped'),
  putBack: survey.shape.setAside.describe('The directories to move back first'),
})

export const decision = z.object({
  request: recoveryRequest.describe('What was asked for'),
  survey: survey.describe('The evidence'),
  situation: z
    .enum(['down', 'replace', 'rollback', 'serving'])
    .describe(
      '"replace": the clusters that are serving are backed up and stopped. "rollback": so is a healthy one, to go back in time. "serving": etcd is left alone',
    ),
  source: z
    .discriminatedUnion('kind', [start, survivorCopy, databaseCopy, backupCopy])
    .describe('The data to serve'),
  because: text.describe('The reason for that choice'),
  loss: loss.describe('The acknowledged writes that the source lacks'),
  givenUp: z.array(copy).describe('The best copy of each other history'),
  stopsFirst: z.boolean().describe("True if the members must stop before the source's data can be read"),
})

export type RecoveryRequest = z.output<typeof recoveryRequest>
export type RecoveryDecision = z.output<typeof decision>
export type ChosenSource = RecoveryDecision['source']

/** A decision to restore. */
export type Restoring<Kind extends RecoveryDecision = RecoveryDecision> = Kind & { readonly source: Copy }

export const isRestoring = <Kind extends RecoveryDecision>(one: Kind): one is Restoring<Kind> =>
  one.source.kind !== 'start'

/** Returns the value of the input `way` that stands for a source. */
export const wayOf = ({ kind }: ChosenSource) =>
  kind === 'backup' ? 'snapshot' : kind === 'start' ? kind : 'survivor'

export const isNamed = ({ host, snapshotPath, point }: RecoveryRequest): boolean =>
  host + snapshotPath !== '' || Boolean(point)

/** Returns the command that recovers the cluster with other inputs. */
export function recoverCommand(
  { cluster, acknowledgeUnreachable: off }: RecoveryRequest,
  inputs: Readonly<Record<string, string>>,
): string {
  const confirmed = off.length > 0 && { acknowledgeUnreachable: off.join() }
  return commandText({ runbook: 'etcd-recover', cluster, inputs: { ...inputs, ...confirmed } })
}

/** Returns the command that makes this request. */
export function repeatCommand(request: RecoveryRequest): string {
  const { way, host, directory, snapshotHost, snapshotPath, keepLeases, prepare } = request
  const inputs = {
    ...{ way: way === 'recommended' ? '' : way, host, directory, snapshotHost, snapshotPath },
    ...{ keepLeases: keepLeases ? 'true' : '', prepare: prepare ? '' : 'false' },
  }
  return recoverCommand(
    request,
    Object.fromEntries(Object.entries(inputs).filter(([, value]) => value !== '')),
  )
}

export function commandForCopy(request: RecoveryRequest, one: Copy): string {
  const { host, path } = one
  if (one.kind === 'backup') return recoverCommand(request, { snapshotHost: host, snapshotPath: path })
  return recoverCommand(request, { host, ...(one.aside && { directory: path }) })
}
