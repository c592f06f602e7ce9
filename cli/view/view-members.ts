import type { RunSnapshot } from '../../client/run.ts'
import { availabilityLines } from '../../views/availability.ts'
import { type MemberStatus, standingInOneLine, standingText } from '../../dsl/inventory/member-status.ts'
import { fitted, hanging, type LineOptions, plainLine, styled, styledLine } from './terminal.ts'
import { memberView } from '../../views/run/run.ts'
import { toneStyles } from './view-lines.ts'

export interface MemberOptions extends LineOptions {
  readonly now: number
  /** Shows all members on one line. */
  readonly brief?: boolean
}

/** Formats the cluster's members while the run is active. */
export function memberLines({ open, sight }: RunSnapshot, options: MemberOptions): readonly string[] {
  if (!open || sight === undefined) return []
  const { now, brief = false } = options
  const stale = now - sight.atMs >= STALE_MS ? 'yellow' : 'dim'
  const head = brief ? standingInOneLine(sight, now) : standingText(sight, now)
  const standing = ['', styledLine(head, stale, options)]
  if (brief) return standing
  const widths = widthsOf(sight.members)
  return [...standing, ...sight.members.map((member) => memberLine(member, widths, options))]
}

const STALE_MS = 15_000

type Widths = ReturnType<typeof widthsOf>

const widthsOf = (members: readonly MemberStatus[]) => ({
  name: Math.min(24, Math.max(...members.map(({ name }) => plainLine(name).length))),
  host: Math.min(24, Math.max(...members.map(({ host }) => plainLine(host).length))),
})

function memberLine(member: MemberStatus, widths: Widths, { columns, colour, now }: MemberOptions): string {
  const { sign: mark, word, tone } = memberView(member, now)
  const style = toneStyles[tone]
  const name = fitted(plainLine(member.name), widths.name).padEnd(widths.name)
  const host = fitted(plainLine(member.host), widths.host).padEnd(widths.host)
  const left = `${name}  ${host}  `
  const state = plainLine(word)
  const room = columns - 4 - left.length
  const text =
    room >= 12
      ? `${left}${styled(fitted(state, room), member.healthy ? 'dim' : style, colour)}`
      : fitted(`${name.trimEnd()} ${state}`, columns - 4)
  return `  ${styled(mark, style, colour)} ${text}`
}

/** Formats the cluster's availability: one line while the run is active, full details afterwards. */
export function availabilityView(
  { open, availability }: RunSnapshot,
  { columns, colour }: MemberOptions,
): readonly string[] {
  if (availability === undefined) return []
  const lines = availabilityLines(availability)
  if (open) return ['', styledLine(`Availability so far: ${lines[0] ?? ''}`, 'dim', { columns, colour })]
  const title = `Availability of ${availability.cluster || 'the cluster'}`
  return ['', styled(title, 'bold', colour), ...lines.flatMap((line) => hanging(line, columns, '  ', 4))]
}
