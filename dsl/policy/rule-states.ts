import { localMomentText, offsetMomentText } from '../util/moment.ts'
import type { Policy } from './policy.ts'
import { frozenPeriodOf, searchOf } from './rule-times.ts'
import type { FreezeRule, WindowRule } from './rules.ts'

/** The state of one window or freeze at some moment, regardless of the other rules. */
export interface RuleState {
  readonly kind: 'window' | 'freeze'
  readonly rule: string
  readonly state: 'open' | 'closed' | 'upcoming' | 'active' | 'over'
  /** When the state changes next, in a form that `parseMoment` reads. Absent if it never does. */
  readonly changes?: string
  readonly text: string
}

export const ruleStatesOf = ({ windows = [], freezes = [] }: Policy, atMs: number): readonly RuleState[] => [
  ...windows.map((rule) => windowState(rule, atMs)),
  ...freezes.map((rule) => freezeState(rule, atMs)),
]

function windowState(rule: WindowRule, atMs: number): RuleState {
  const search = searchOf(rule)
  const [opensMs, closesMs] = [search('open', atMs), search('closed', atMs)]
  const state = opensMs === atMs ? 'open' : 'closed'
  const end = endOf(state, state === 'open' ? closesMs : opensMs, rule.zone)
  return { kind: 'window', rule: rule.name, state, text: `always ${state}`, ...end }
}

function freezeState(rule: FreezeRule, atMs: number): RuleState {
  const { fromMs, untilMs } = frozenPeriodOf(rule)
  const named = { kind: 'freeze', rule: rule.name } as const
  if (atMs >= untilMs) return { ...named, state: 'over', text: 'over' }
  if (atMs < fromMs) return { ...named, state: 'upcoming', ...changeAt('starts on', fromMs, rule.zone) }
  return {
    ...named,
    state: 'active',
    text: 'active until it is removed',
    ...endOf('active', untilMs, rule.zone),
  }
}

const endOf = (state: string, ms = Infinity, zone?: string) =>
  ms === Infinity ? undefined : changeAt(`${state} until`, ms, zone)

const changeAt = (lead: string, ms: number, zone = 'UTC') => ({
  changes: offsetMomentText(ms, zone),
  text: `${lead} ${localMomentText(ms, zone)}`,
})
