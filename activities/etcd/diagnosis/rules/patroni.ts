import { found, type RuleFinding, upkeep } from '../../findings/explain.ts'
import { run } from '../../findings/remedies.ts'
import type { Observation } from '../observe/observation.ts'

export function judgePatroni({ patroni }: Pick<Observation, 'patroni'>): readonly RuleFinding[] {
  if (!patroni) return []
  const { held, unknown: _reportedElsewhere, ...seen } = patroni
  return [
    ...(held.length > 0 ? [found('patroni-on-hold', { scopes: held }, run('etcd-resume-patroni'))] : []),
    ...(seen.servers.length > seen.declared ? [upkeep(found('patroni-undeclared', seen))] : []),
  ]
}
