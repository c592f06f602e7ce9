import { type Finding, type FindingRemedy, sentences, manualRemedy } from './finding.ts'
import type { ActionContext, PlanOutcome } from './action.ts'
import { withWaitingRun } from './waiting-run.ts'

type TryPlan = (remedy: FindingRemedy) => Promise<PlanOutcome>

/** Checks the remedies with the worker's planner, if there is one, and adapts them to a run that holds the lock. */
export async function planRemedies(found: readonly Finding[], cluster: string, context: ActionContext) {
  const { tryPlan, findWaitingRun, progress } = context
  if (!tryPlan) return found
  const checked = await checkRemedies(found, ({ runbook, inputs }) => {
    progress({ text: `found ${found[0]?.code}; checking the plan of ${runbook}` })
    return tryPlan(runbook, { cluster, ...inputs })
  })
  return withWaitingRun(checked, await findWaitingRun?.(cluster))
}

/**
 * Selects, for each finding, the first remedy whose plan is accepted. If none is accepted, the finding gets no
 * automatic remedy and the refusals are added to its evidence. Routine maintenance is not planned while any finding is
 * urgent.
 */
export function checkRemedies(findings: readonly Finding[], tryPlan: TryPlan): Promise<readonly Finding[]> {
  const plans = new Map<string, ReturnType<TryPlan>>()
  const isUrgent = findings.some(({ severity }) => severity === 'urgent')
  const check = async (finding: Finding): Promise<Finding> => {
    const remedies = [finding.remedy, ...finding.alternatives]
    const without = (text: string): Finding => ({
      ...finding,
      remedy: { ...manualRemedy, text },
      alternatives: [],
    })
    if (finding.remedy.kind !== 'run') return finding
    if (isUrgent && finding.severity === 'upkeep') return without('Resolve the urgent findings first.')
    const refusals: Finding['evidence'] = []
    for (const [at, remedy] of remedies.entries()) {
      const plan = remedy.kind === 'run' ? (plans.get(remedy.command) ?? tryPlan(remedy)) : undefined
      if (plan) plans.set(remedy.command, plan)
      const { why, outlook } = (await plan) ?? {}
      if (why === undefined) {
        const text = sentences(...refusals.map(({ value }) => value), remedy.text, outlook)
        return {
          ...finding,
          evidence: [...finding.evidence, ...refusals],
          remedy: { ...remedy, text, ...(plan && { plan: 'accepted' }) },
          alternatives: remedies.slice(at + 1),
        }
      }
      const value = `${remedy.runbook} would be refused: ${why}`
      refusals.push({ fact: 'refusal', value, at: new Date().toISOString() })
    }
    const text = sentences(
      finding === findings[0]
        ? 'No automatic remedy is available.'
        : 'No automatic remedy is available yet. Inspect again after the earlier findings are resolved.',
      ...new Set(refusals.map(({ value }) => value)),
    )
    return { ...without(text), evidence: [...finding.evidence, ...refusals] }
  }
  return Promise.all(findings.map(check))
}
