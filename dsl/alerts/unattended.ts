import type { Catalogue } from '../program/action-spec.ts'
import { everyStep } from '../program/every-step.ts'
import type { Program } from '../program/program.ts'

/** Changes that preserve every member and every key. This is an allowlist: new actions must be added explicitly. */
const harmless: ReadonlySet<string> = new Set([
  'etcd.backup',
  'backup.prune',
  'backup.drill',
  'changes.apply',
  'snapshot.distribute',
  'snapshot.discard',
  'etcd.compact',
  'etcd.defragment',
  'etcd.alarm.disarm',
  'etcd.leader.move',
  'etcd.probe.write',
  'etcd.settings.try',
  'service.start',
  'service.restart',
  'service.enable',
  'service.disable',
  'file.write',
  'file.restore',
])

/** Returns the reason why a runbook must not start unattended. Custom commands are judged by their declared effect. */
export function whyNotUnattended(program: Program, catalogue: Catalogue): string | undefined {
  const isRecovery = [program, ...everyStep(program.steps)].some(
    (one) => 'quorum' in one && one.quorum === 'lost',
  )
  if (isRecovery) return `${program.name} recovers a cluster, so it cannot start unattended.`
  const harmful = Object.values(program.actions).find(({ name, effect }) => {
    const isOwn = catalogue.get(name)?.opaque === true && !name.startsWith('inventory.')
    return effect !== 'read' && !harmless.has(name) && !(isOwn && effect !== 'destroy')
  })
  return (
    harmful &&
    `${program.name} uses ${harmful.name}, which could cause the loss of a member or data, so it cannot start unattended.`
  )
}
