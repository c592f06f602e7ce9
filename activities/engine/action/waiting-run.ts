import { asText } from '../../../dsl/expression/expression.ts'
import { isoTime } from '../../../dsl/util/text.ts'
import type { WaitingRun } from '../../../workflows/contract/ports.ts'
import { typed } from '../../host/ssh/quote.ts'
import { type Finding, type FindingRemedy, manualRemedy, sentences } from './finding.ts'

/** Adapts findings to the run that holds the cluster's lock while it waits, and adds one that names it. */
export function withWaitingRun(
  findings: readonly Finding[],
  held: WaitingRun | undefined,
): readonly Finding[] {
  if (held === undefined) return findings
  const { id } = held.run
  const rollback: FindingRemedy = {
    ...manualRemedy,
    command: typed(['quorate', 'rollback', id]),
    text: `Run ${id} took it out of service, and is waiting. Roll that run back, or fix its failed step and retry it.`,
  }
  const adapted = findings.map((finding): Finding => {
    const remedy = underLock(finding.remedy, held)
    const alternatives = finding.alternatives.map((one) => underLock(one, held))
    return isCuredByRollback(finding, held)
      ? { ...finding, remedy: rollback, alternatives: [remedy, ...alternatives] }
      : { ...finding, remedy, alternatives }
  })
  return [...adapted, findingAbout(held)]
}

/** True if the run is known to have taken the member down, and its rollback acts on that member. */
function isCuredByRollback(
  { severity, remedy, ...about }: Finding,
  { view, down = [], sight }: WaitingRun,
): boolean {
  const { waiting } = view
  // A remedy that discards a member is for one that has lost its host or its data, which no rollback brings back.
  if (severity !== 'urgent' || remedy.discards === 'member') return false
  if (!waiting?.offers.includes('rollback') || waiting.rollbackFailed) return false
  return down.some(({ member, host, state, changedMs }) => {
    const isIn = (names: readonly string[] = []) => names.includes(member) || names.includes(host)
    const wasSeenDown =
      sight !== undefined &&
      sight.atMs >= changedMs &&
      sight.members.some((one) => one.name === member && !one.healthy)
    const isCause =
      state === 'stopped' ||
      wasSeenDown ||
      isIn(waiting.failedOn) ||
      waiting.failure.code === 'member-stopped'
    return isIn([about.member, about.host]) && isIn(waiting.undoes) && isCause
  })
}

function underLock(remedy: FindingRemedy, { run, inputs, under }: WaitingRun): FindingRemedy {
  if (remedy.runbook === '' || remedy.command === '') return remedy
  const isSame = Object.entries(remedy.inputs).every(
    ([name, value]) => [inputs[name] ?? []].flat().map(asText).join() === value,
  )
  if (remedy.runbook === run.runbook && isSame)
    return {
      ...manualRemedy,
      command: typed(['quorate', 'show', run.id]),
      text: `Run ${run.id} is already doing this with ${run.runbook}, and is waiting for you.`,
    }
  const command = `${remedy.command} ${typed(['--under', under ?? run.id])}`
  if (under === undefined) return { ...remedy, command }
  const first = `Before that, end run ${run.id}, a remedy that has borrowed the lock: \`${typed(['quorate', 'show', run.id])}\`.`
  return { ...remedy, kind: 'person', command, text: sentences(remedy.text, first) }
}

function findingAbout({ run, by, view: { waiting }, paused, startedMs, under }: WaitingRun): Finding {
  const state = waiting ? `is waiting at "${waiting.failure.summary}"` : 'is paused'
  const lock = under === undefined ? 'the lock' : `the lock of run ${under}`
  return {
    code: 'run-waiting',
    severity: 'upkeep',
    member: '',
    host: '',
    message: `Run ${run.id} (${run.runbook}, started by ${by}) holds ${lock}, and ${state}.`,
    evidence: [{ fact: 'run', value: run.id, at: isoTime(waiting?.sinceMs ?? paused?.sinceMs ?? startedMs) }],
    remedy: { ...manualRemedy, text: `To decide on it, see \`${typed(['quorate', 'show', run.id])}\`.` },
    alternatives: [],
  }
}
