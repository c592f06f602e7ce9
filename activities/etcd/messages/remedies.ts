import { capitalized } from '../../../dsl/util/text.ts'
import type { FindingRemedy } from './finding.ts'

type Inputs = Readonly<Record<string, string>>

/** A remedy as a rule proposes it: a runbook, or a command for root on the host of the finding. */
export type Proposal = RunProposal | { readonly script: string }

export interface RunProposal {
  readonly runbook: keyof typeof clauses
  /** Without the cluster. Missing if a person has to choose them. */
  readonly inputs?: Inputs | undefined
  /** A person has to repair something before it, or it is only for the case that the repair fails. */
  readonly when?: 'afterRepair' | 'ifRepairFails'
  readonly discards?: FindingRemedy['discards']
}

export const run = (runbook: RunProposal['runbook'], inputs: Inputs = {}): RunProposal => ({
  runbook,
  inputs,
})
export const afterRepair = (proposal: RunProposal): RunProposal => ({ ...proposal, when: 'afterRepair' })
export const ifRepairFails = (proposal: RunProposal): RunProposal => ({ ...proposal, when: 'ifRepairFails' })

const clauses = {
  'etcd-inspect': 'find the cause with etcd-inspect',
  'etcd-start-members': 'start it with etcd-start-members',
  'etcd-replace-member': 'replace the member with etcd-replace-member',
  'etcd-remove-member': 'remove the member with etcd-remove-member, which sets its data aside',
  'etcd-finish-join': 'finish or withdraw its addition with etcd-finish-join',
  'etcd-finish-move': 'end the move with etcd-finish-move',
  'etcd-fence-returned': 'fence it with etcd-fence-returned',
  'etcd-put-back-data': 'put the data back with etcd-put-back-data, so that a recovery can use it',
  'etcd-recover': 'recover with etcd-recover, which shows what would be lost and asks before any change',
  'kubernetes-restore': 'use kubernetes-restore, which shows what would be lost and asks before any change',
  'etcd-readdress': 'update the addresses with etcd-readdress',
  'etcd-renew-certificates':
    'replace the certificates with etcd-renew-certificates. DIRECTORY must have one subdirectory of new files for each host',
  'etcd-maintenance': 'run etcd-maintenance',
  'etcd-reconfigure': 'set quota-backend-bytes on every member with etcd-reconfigure',
  'etcd-rolling-upgrade': 'upgrade with etcd-rolling-upgrade',
  'etcd-rolling-restart': 'restart the members one at a time with etcd-rolling-restart',
  'etcd-downgrade': 'finish or cancel it with etcd-downgrade',
  'etcd-clean-up': 'remove them with etcd-clean-up',
  'etcd-expand': 'add members with etcd-expand',
  'etcd-shrink': 'remove a member with etcd-shrink',
}

export function remedyText({ runbook, inputs = {}, when }: RunProposal): string {
  const lead = when === undefined ? '' : { afterRepair: 'Then ', ifRepairFails: 'If that fails, ' }[when]
  const off = inputs['acknowledgeUnreachable']
  const notes = [
    off ? ` With this command you confirm that etcd stays off on ${off}.` : '',
    inputs['keep'] === '0' ? ' With keep=0 no old revision is kept, and watchers have to list again.' : '',
  ]
  return `${capitalized(lead + clauses[runbook])}.${notes.join('')}`
}
