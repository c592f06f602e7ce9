import { catalogue } from '../../activities/catalogue.ts'
import { groups } from '../../activities/etcd/findings/explain.ts'
import type { GuardName } from '../../dsl/policy/guards.ts'
import type { RefusalCode } from '../../dsl/program/refusal-code.ts'
import { claimKinds } from './judge/claims.ts'

/** Counts what the stories reach. Everything that the product has starts at 0, so that the gaps can be named. */

const guards: Record<GuardName, 0> = {
  health: 0,
  alarm: 0,
  leader: 0,
  quorum: 0,
  margin: 0,
  data: 0,
  window: 0,
  last: 0,
  membership: 0,
  identity: 0,
  lock: 0,
  busy: 0,
  living: 0,
  instance: 0,
}

const otherRefusals: Record<RefusalCode, 0> = {
  'invalid-input': 0,
  'approval-missing': 0,
  'own-writes': 0,
  'host-key-untrusted': 0,
  'http-not-allowed': 0,
  'no-backup': 0,
  'state-unavailable': 0,
  'host-unreachable': 0,
  'restore-impossible': 0,
  'source-undecided': 0,
  'not-available': 0,
  'inventory-outdated': 0,
  assertion: 0,
  problems: 0,
  rejected: 0,
  expired: 0,
  'too-large': 0,
  'member-stopped': 0,
  'hook-failed': 0,
  'changed-by-remedy': 0,
  'outdated-step': 0,
  'not-admitted': 0,
  cancelled: 0,
}

const preconditions = [...catalogue.values()]
  .flatMap((action) => action.preconditions ?? [])
  .map(({ name }) => name)

/** The codes of the consequences that name what a recovery starts from. */
export const sources = ['start', 'survivor', 'snapshot']

const zeros = (names: readonly string[]): Record<string, number> =>
  Object.fromEntries(names.map((name) => [name, 0]))

export const reached = {
  findings: zeros(Object.values(groups).flatMap((group) => Object.keys(group))),
  sources: zeros([...sources, 'database', 'directory']),
  refusals: zeros([...Object.keys({ ...guards, ...otherRefusals }), ...preconditions]),
  claims: zeros(claimKinds),
  runbooks: zeros([]),
}

export function reach(topic: keyof typeof reached, name: string): void {
  reached[topic][name] = (reached[topic][name] ?? 0) + 1
}
