import type { Catalogue } from '../program/action-spec.ts'
import { everyStep } from '../program/every-step.ts'
import type { Program } from '../program/program.ts'

/** Returns the reason why a runbook must not start unattended. */
export function whyNotUnattended(program: Program, catalogue: Catalogue): string | undefined {
  const isRecovery = [program, ...everyStep(program.steps)].some(
    (one) => 'quorum' in one && one.quorum === 'lost',
  )
  if (isRecovery) return `${program.name} recovers a cluster, so it cannot start unattended.`
  const harmful = Object.values(program.actions).find(
    ({ name, effect }) => effect !== 'read' && !catalogue.get(name)?.unattended,
  )
  return (
    harmful &&
    `${program.name} uses ${harmful.name}, which could cause the loss of a member or data, so it cannot start unattended.`
  )
}
