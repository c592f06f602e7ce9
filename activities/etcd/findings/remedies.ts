import { commandText } from '../../../dsl/program/named-command.ts'
import { capitalized } from '../../../dsl/util/text.ts'
import type { FindingRemedy } from '../../engine/action/finding.ts'

type Inputs = Readonly<Record<string, string>>

/** A remedy proposed by a rule: a runbook, or a command to run as root on the affected host. */
export type Proposal = RunProposal | { readonly script: string }

export interface RunProposal {
  readonly runbook: keyof typeof clauses
  /** The runbook's inputs, except `cluster`. Absent if an operator has to choose them. */
  readonly inputs?: Inputs | undefined
  /** Set if the remedy applies only after a manual repair, or only if that repair fails. */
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
  'etcd-update-inventory': 'update the inventory with etcd-update-inventory',
  'etcd-replace-member': 'replace the member with etcd-replace-member',
  'etcd-remove-member': 'remove the member with etcd-remove-member, which moves its data aside',
  'etcd-finish-join': 'finish adding it or withdraw it with etcd-finish-join',
  'etcd-finish-move': 'finish the move with etcd-finish-move',
  'etcd-fence-returned': 'fence it and move its data aside with etcd-fence-returned',
  'etcd-recover':
    'recover with etcd-recover, which shows what would be lost and asks before it replaces any data',
  'etcd-export-snapshot':
    'choose a time before the loss from `quorate backups`, and pass it with its timeline to etcd-export-snapshot, which prints the commands that restore it',
  'etcd-force-stop': 'back up and stop the cluster with etcd-force-stop',
  'etcd-accept-loss': 'otherwise, record the loss with etcd-accept-loss',
  'etcd-readdress': 'update the addresses with etcd-readdress',
  'etcd-renew-certificates':
    'replace the certificates with etcd-renew-certificates. DIRECTORY must contain one subdirectory of new files for each host',
  'etcd-backup': 'take a new backup with etcd-backup',
  'etcd-maintenance': 'run etcd-maintenance',
  'etcd-reconfigure': 'change the setting on every member with etcd-reconfigure',
  'etcd-rolling-upgrade': 'upgrade with etcd-rolling-upgrade',
  'etcd-rolling-restart': 'restart the members one at a time with etcd-rolling-restart',
  'etcd-downgrade': 'finish or cancel it with etcd-downgrade',
  'etcd-resume-patroni':
    'compare the servers again with etcd-resume-patroni, which promotes one only if it has all rows',
  'etcd-clean-up': 'remove them with etcd-clean-up',
  'etcd-expand': 'add members with etcd-expand',
  'etcd-shrink': 'remove a member with etcd-shrink',
}

export function remedyText({ runbook, inputs = {}, when }: RunProposal): string {
  const lead = when === undefined ? '' : { afterRepair: 'Then ', ifRepairFails: 'If that fails, ' }[when]
  const off = inputs['acknowledgeUnreachable']
  const notes = [
    off ? ` By running this command, you confirm that etcd will stay stopped on ${off}.` : '',
    inputs['keep'] === '0' ? ' With keep=0, no old revisions are retained and watchers must re-list.' : '',
  ]
  return `${capitalized(lead + clauses[runbook])}.${notes.join('')}`
}

/** The clauses that say more than the command does. */
const explaining: ReadonlySet<string> = new Set<RunProposal['runbook']>([
  'etcd-remove-member',
  'etcd-fence-returned',
  'etcd-renew-certificates',
  'etcd-resume-patroni',
])

const isProposed = (runbook: string): runbook is RunProposal['runbook'] => Object.hasOwn(clauses, runbook)

/** Returns the text of a remedy without the sentence that only repeats its command. */
export const beyondCommand = ({ kind, runbook, text }: FindingRemedy): string =>
  kind === 'run' && isProposed(runbook) && !explaining.has(runbook)
    ? text.replace(remedyText({ runbook }), '').replace(/ {2}/, ' ').trim()
    : text

/** Advises replacing members, with the command for the first one. */
export function replaceFirst(cluster: string, members: readonly string[]): string {
  const command = commandText({
    runbook: 'etcd-replace-member',
    cluster,
    inputs: { member: members[0] ?? '' },
  })
  return `Replace ${members.join(' and ')} first${members.length > 1 ? ', starting' : ''} with ${command}.`
}
