import type { ActionProgress } from '../../client/run.ts'
import { elapsed } from '../../dsl/util/duration.ts'
import { fitted, type LineOptions, plainLine, styled } from './terminal.ts'
import { amountOf, shareOf } from '../../views/run/run.ts'

/** Formats an action's progress for the step's line. If the total is known, `progressBar` also draws a bar. */
export function progressText([current]: readonly ActionProgress[]): string {
  if (current === undefined) return ''
  const { text = '', done, total, attempt, lastFailure } = current
  const count = total === undefined && done !== undefined ? amountOf(current, done) : ''
  const again = attempt > 1 ? `attempt ${attempt}${lastFailure === undefined ? '' : ` (${lastFailure})`}` : ''
  return plainLine([text, count, again].filter((part) => part !== '').join(', '))
}

/** Returns `████████░░░░  45 %  1.2 GiB of 3 GiB  85 MiB/s  21.0 s left`. Undefined if the total is unknown. */
export function progressBar(
  [current]: readonly ActionProgress[],
  { columns, colour }: LineOptions,
): string | undefined {
  const share = current && shareOf(current)
  if (current === undefined || share === undefined) return undefined
  const [{ perSecond, leftMs }, { percent, amounts }] = [current, share]
  const figures = [
    `${String(percent).padStart(3)} %`,
    amounts,
    ...(perSecond === undefined ? [] : [`${amountOf(current, Math.round(perSecond))}/s`]),
    ...(leftMs === undefined || percent === 100 ? [] : [`${elapsed(leftMs)} left`]),
  ].join('  ')
  const width = Math.min(WIDEST, columns - figures.length - 2)
  if (width < NARROWEST) return styled(fitted(figures.trimStart(), columns), 'dim', colour)
  const full = Math.round((percent * width) / 100)
  return `${styled('█'.repeat(full), 'cyan', colour)}${styled(`${'░'.repeat(width - full)}  ${figures}`, 'dim', colour)}`
}

const WIDEST = 30
const NARROWEST = 8
