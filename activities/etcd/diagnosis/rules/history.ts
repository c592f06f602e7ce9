import { copyText, lostCopies, type PlacedCopy, movedAside } from '../../backup/history/copy.ts'
import { found, type RuleFinding } from '../../findings/explain.ts'
import { afterRepair, run, type RunProposal } from '../../findings/remedies.ts'
import type { Observation } from '../observe/observation.ts'
import { confirming } from './replacement.ts'
import { isUnmounted } from './standing.ts'

/** Describes the lost copies: every member, and the best backup or observation. */
export function newerTexts(lost: readonly PlacedCopy[]): readonly string[] {
  const best = lost.find(({ kind }) => kind !== 'member')
  return lost.filter((one) => one.kind === 'member' || one === best).map(copyText)
}

export const restoreOf = ({ hosts }: Observation, inputs: RunProposal['inputs'] = {}): RunProposal => ({
  ...run('etcd-recover', { ...inputs, ...confirming(hosts) }),
  discards: 'writes',
})

/** Diagnoses a cluster that is serving, but has lost committed writes. */
export function judgeHistory(seen: Observation): RuleFinding | undefined {
  const { cluster, history, hosts } = seen
  const lost = lostCopies(history)
  if (!history || lost.length === 0) return undefined
  const copies = [...lost.filter(({ kind }) => kind !== 'observation'), ...movedAside(history)]
  const unmounted = hosts.filter(isUnmounted).map(({ host }) => host)
  const unseen = hosts
    .filter(({ member, reachable }) => member !== '' && !reachable && !seen.etcd.byName[member]?.healthy)
    .map(({ host }) => host)
  const restorable = copies.length > 0
  const overtaken = restorable && unmounted.length === 0 && copies.every((one) => one.overtaken)
  const served = copyText({ ...history.served, at: '' })
  const evidence = {
    cluster,
    served,
    newer: [...newerTexts(lost), ...movedAside(history).map(copyText)],
    isProven: lost.every(({ isUnproven }) => !isUnproven),
    unmounted,
    unseen,
    restorable,
    overtaken,
  }
  if (seen.managed)
    return found(
      'writes-lost',
      { ...evidence, unseen: [], managedBy: seen.managed.by },
      restorable ? { runbook: 'etcd-export-snapshot' } : { ...run('etcd-accept-loss'), discards: 'writes' },
    )
  const { host: serving, clusterId } = history.served
  const isUnread = hosts.some(({ host, reachable }) => host === serving && !reachable)
  if (isUnread && lost.every((one) => one.clusterId !== clusterId))
    return found('history-unchecked', { cluster, host: serving, served, older: evidence.newer })
  // Once the cluster has stopped, nothing shows a loss that it has overtaken, and nobody looks for directories.
  const vanishes = restorable && lost.every((one) => one.kind === 'observation' || one.overtaken)
  if (unmounted.length > 0 || (unseen.length > 0 && !vanishes))
    return found('writes-lost', evidence, run('etcd-force-stop'))
  if (copies.every(({ superseded }) => superseded))
    return found(
      'writes-lost',
      { ...evidence, isOriginal: true },
      { ...run('etcd-accept-loss'), discards: 'writes' },
    )
  return found('writes-lost', evidence, overtaken ? afterRepair(restoreOf(seen)) : restoreOf(seen))
}
