import {
  type ClusterModel,
  marginAfter,
  type MemberDifference,
  type ModelStanding,
} from '../../dsl/inventory/cluster-model.ts'
import type { Effect, Json } from '../../dsl/program/program.ts'
import { elapsed } from '../../dsl/util/duration.ts'

/** The parts of a plan that its summary reads. */
interface SummedPlan {
  readonly steps: readonly SummedStep[]
  readonly membership?: {
    readonly after: ClusterModel
    readonly differences: readonly MemberDifference[]
    readonly standing: ModelStanding
    readonly lowest: ModelStanding
  }
  readonly approvals: readonly { readonly summary: string; readonly by?: readonly string[] }[]
  readonly noReturn: readonly { readonly summary: string; readonly why: string }[]
  readonly durations: { readonly runs: number; readonly byStep: Readonly<Record<string, number>> }
}

interface SummedStep {
  readonly summary: string
  readonly happens: 'yes' | 'no' | 'perhaps'
  readonly effect?: Effect
  readonly gate?: object
  readonly preview?: { readonly there: boolean }
  readonly standing?: ModelStanding
}

/** `etcd-backup cluster=demo prune=true` */
export const planCommand = (runbook: string, given: Readonly<Record<string, Json>>): string =>
  [
    runbook,
    ...Object.entries(given).map(
      ([name, value]) => `${name}=${typeof value === 'string' ? value : JSON.stringify(value)}`,
    ),
  ].join(' ')

/** A plan as the items of a short list: its changes, members, questions and usual duration. */
export function planSummary(plan: SummedPlan): readonly string[] {
  const { approvals, noReturn, durations } = plan
  const tookMs = durations.byStep['']
  const runs = durations.runs === 1 ? 'the only run' : `the median of ${durations.runs} runs`
  return [
    ...changeLines(plan),
    ...memberLines(plan),
    ...approvals.map(
      ({ summary, by }) =>
        `asks ${by === undefined ? 'somebody' : `the role ${by.join(' or ')}`}: ${summary}`,
    ),
    ...noReturn.map(({ summary, why }) => `no way back once "${summary}" is done: ${why}`),
    ...(tookMs === undefined ? [] : [`took ${elapsed(tookMs)} before (${runs})`]),
  ]
}

const MOST_STEPS = 15

/** The steps that change something. The others are only counted. */
function changeLines({ steps }: SummedPlan): readonly string[] {
  const changes = steps.filter(
    ({ effect, happens, preview }) =>
      effect !== undefined && effect !== 'read' && happens !== 'no' && preview?.there !== true,
  )
  if (changes.length === 0) return ['It would change nothing now.']
  // In a summary, `…` stands for a value that only the run will know.
  const shown = changes.filter(({ summary }) => !summary.includes('…')).slice(0, MOST_STEPS)
  const more = changes.length - shown.length
  const open = changes.some(({ summary }) => summary.includes('…'))
    ? ', which depend on what the run finds'
    : ''
  const checks = steps.filter(({ effect, gate }) => effect === 'read' || gate !== undefined).length
  return [
    ...shown.map(stepLine),
    ...(more > 0 ? [`… and ${more} more changes${open}`] : []),
    ...(checks > 0 ? [`${checks} checks before, between and after`] : []),
  ]
}

function stepLine({ summary, effect, happens, standing }: SummedStep): string {
  const isDisruptive = effect === 'disrupt'
  const isDangerous = isDisruptive || effect === 'destroy'
  const notes = [
    isDangerous ? `${effect}s` : '',
    happens === 'perhaps' ? 'perhaps' : '',
    isDisruptive && standing !== undefined
      ? `then ${standing.up} of ${standing.voters} serve, margin ${standing.margin}`
      : '',
  ].filter((note) => note !== '')
  return `${isDangerous ? '⚠️ ' : ''}${summary}${notes.length === 0 ? '' : ` (${notes.join(', ')})`}`
}

function memberLines({ membership }: SummedPlan): readonly string[] {
  if (membership === undefined) return []
  const { differences, standing, lowest, after } = membership
  const least = Math.min(lowest.margin, standing.margin)
  return [
    ...differences.map(({ member, what }) => `${member} ${what.join(', ')}`),
    `margin: ${standing.margin} now, ${least} at the lowest, ${marginAfter(after)}`,
  ]
}
