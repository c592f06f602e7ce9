import type { Approval, PolicyPorts } from '../contract/ports.ts'
import type { LoadedRun } from '../contract/run-api.ts'
import { whyNotInAdvance } from '../decisions/who-may.ts'
import { checkDecisionWithWorker } from '../decisions/worker-check.ts'
import type { RunSession } from './run-session.ts'

/** Returns undefined for runs without a policy and for runs that predate structured approvals. */
export function policyPorts(session: RunSession, loaded: LoadedRun): PolicyPorts | undefined {
  const { policy, requirements, by, signer } = loaded
  if (policy === undefined || requirements === undefined) return undefined
  const vouched = signer === undefined ? {} : { signer }
  const approveInAdvance = async (step: string, approval: Approval) => {
    const check = {
      run: session.identity,
      decision: 'approve',
      update: '',
      argument: { by },
      step,
      policy,
    } as const
    const why = whyNotInAdvance(loaded, approval) ?? (await checkDecisionWithWorker(check, approval)).why
    const comment = 'in advance, through a run input'
    session.note({
      kind: 'decision',
      decision: 'approve',
      ...(why === undefined ? { outcome: 'accepted' } : { outcome: 'refused', why }),
      by,
      ...vouched,
      inAdvance: true,
      ...(approval.harm && { harm: approval.harm }),
      door: 'start',
      comment,
      step,
      update: '',
    })
    return why === undefined ? ({ kind: 'approve', by, reason: comment, ...vouched } as const) : undefined
  }
  return { requirements, approveInAdvance }
}
