import type { Finding } from '../../../engine/action/finding.ts'
import { isBackupFinding } from '../../findings/backups.ts'
import { found, type RuleFinding, upkeep } from '../../findings/explain.ts'
import { run } from '../../findings/remedies.ts'
import type { Observation } from '../observe/observation.ts'

/** Reports the verdict's problems. An unreachable host has a finding of its own. */
export const backupFindings = ({
  backupProblems = [],
  unencrypted,
  hosts,
}: Observation): readonly RuleFinding[] =>
  [
    ...backupProblems.flatMap(({ code, destination, message, needsBackup }) =>
      !isBackupFinding(code) || hosts.some(({ host, reachable }) => host === destination && !reachable)
        ? []
        : found(code, { destination, problem: message }, ...(needsBackup ? [run('etcd-backup')] : [])),
    ),
    ...(unencrypted?.withheld ?? []).map((destination) => found('bucket-withheld', { destination })),
    ...(unencrypted?.inUse ?? []).map((destination) => found('bucket-unencrypted', { destination })),
  ].map((one) => upkeep(one))

/** Returns the findings that stand in the way of a recovery from the newest backup. */
export const recoveryObstacles = (findings: readonly Finding[]): readonly string[] =>
  findings.flatMap(({ code, message, remedy, evidence }) => {
    if (code === 'writes-lost')
      return 'The cluster has lost writes, so its newest backup may lack them too. Run etcd-inspect.'
    if (code === 'work-host-unusable' || code === 'history-unchecked') return message
    const isRefused = code.startsWith('quorum-') && remedy.kind !== 'run'
    return isRefused ? evidence.filter(({ fact }) => fact === 'refusal').map(({ value }) => value) : []
  })
