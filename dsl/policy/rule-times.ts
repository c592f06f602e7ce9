import { errorOf } from '../util/attempt.ts'
import { parseDayOrMoment } from '../util/moment.ts'
import { firstMoment, parseWindow } from '../util/time-window.ts'
import { wallClockOf } from '../util/time-zone.ts'
import type { Mistake } from '../yaml/source.ts'
import type { FreezeRule, WindowRule } from './rules.ts'

/** Returns a function that finds the first moment, from a given one on, at which a window rule is open or closed. */
export function searchOf({ open, zone }: WindowRule) {
  const [windows, clock] = [open.map(parseWindow), wallClockOf(zone)]
  return (state: 'open' | 'closed', fromMs: number) => firstMoment(state, windows, clock, fromMs)
}

/** A freeze includes `fromMs`, but not `untilMs`. An omitted end is infinite. */
export const frozenPeriodOf = ({ from, until, zone }: FreezeRule) => ({
  fromMs: from === undefined ? -Infinity : parseDayOrMoment(from, 'start', zone),
  untilMs: until === undefined ? Infinity : parseDayOrMoment(until, 'end', zone),
})

/** Finds invalid times and zones. The functions above throw for rules that have any. */
export function timeMistakes(policy: {
  readonly windows?: readonly WindowRule[] | undefined
  readonly freezes?: readonly FreezeRule[] | undefined
}): readonly Mistake[] {
  const { windows = [], freezes = [] } = policy
  return [
    ...windows.flatMap(({ open, zone }, at) => [
      ...open.flatMap((text, item) => thrownBy(() => parseWindow(text), ['windows', at, 'open', item])),
      ...thrownBy(() => wallClockOf(zone), ['windows', at, 'zone']),
    ]),
    ...freezes.flatMap((rule, at) => freezeMistakes(rule, ['freezes', at])),
  ]
}

function freezeMistakes(rule: FreezeRule, path: Mistake['path']): readonly Mistake[] {
  const { name, from, until, zone } = rule
  const ofZone = thrownBy(() => zone === undefined || wallClockOf(zone), [...path, 'zone'])
  const knownZone = ofZone.length > 0 ? 'UTC' : zone
  const mistakes = [
    ...ofZone,
    ...thrownBy(() => frozenPeriodOf({ name, from, zone: knownZone }), [...path, 'from']),
    ...thrownBy(() => frozenPeriodOf({ name, until, zone: knownZone }), [...path, 'until']),
  ]
  if (mistakes.length > 0) return mistakes
  const { fromMs, untilMs } = frozenPeriodOf(rule)
  const message = `The freeze "${name}" must end after it starts, but lasts from ${from} until ${until}.`
  return fromMs < untilMs ? [] : [{ path: [...path, 'until'], message }]
}

function thrownBy(parse: () => unknown, path: Mistake['path']): readonly Mistake[] {
  const message = errorOf(parse)
  return message === undefined ? [] : [{ path, message }]
}
