import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { commandText } from '../../../../dsl/program/named-command.ts'
import type { BackupProblem } from '../../../../views/backup-verdict.ts'

export const backupProblem = (
  code: BackupProblem['code'],
  message: string,
  facts: Partial<Omit<BackupProblem, 'code' | 'message'>> = {},
): BackupProblem => ({ code, destination: '', message, isDecisive: true, needsBackup: false, ...facts })

export const takeBackupAdvice = ({ name }: Pick<Cluster, 'name'>): string =>
  `If the cluster is serving, take a new backup with ${commandText({ runbook: 'etcd-backup', cluster: name, inputs: {} })}.`
