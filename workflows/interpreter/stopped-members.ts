import type { DownMember } from '../../dsl/inventory/down-members.ts'
import type { WatchedMember } from '../../dsl/inventory/watched-members.ts'
import type { RefusalCode } from '../../dsl/program/refusal-code.ts'
import { listed } from '../../dsl/util/near.ts'
import { firstLines } from '../../dsl/util/text.ts'
import { refused, type StepFailure } from './failure.ts'

/** Describes members that stopped serving after a custom change. */

export const memberStopped: RefusalCode = 'member-stopped'

const mostNamed = 5

/** `etcd-1 on h1 stopped serving after "h1: run a command".` */
export function stoppedText({ member, host, summary, serves, found }: WatchedMember): string {
  const who = `${member} on ${host}`
  if (serves === 'unknown')
    return found === 'unknown'
      ? `Could not determine whether ${who} is serving, before or after "${summary}".`
      : `${who} is not serving after "${summary}". Its earlier state could not be determined.`
  if (found === 'no') return `${who} stopped serving after "${summary}".`
  return `${who} may have stopped serving after "${summary}": it ${found === 'unhealthy' ? 'is unhealthy' : 'could not be queried'}.`
}

/** The refusal that makes a run wait until the members serve again. */
export function stoppedFailure(stopped: readonly WatchedMember[], run: string): StepFailure {
  const them = stopped.length === 1 ? 'it' : 'them'
  const inspections = stopped.map(({ inspection, cluster }) => `\`quorate run ${inspection} -c ${cluster}\``)
  const lines = [
    ...firstLines(stopped.map(stoppedText), mostNamed, (rest) => `The same applies to ${rest} more.`),
    `To find the cause, run ${listed([...new Set(inspections)], mostNamed)}.`,
    `Bring ${them} back, then run \`quorate retry ${run}\`. \`quorate skip ${run}\` skips only this check: the next change still runs, and can cost quorum.`,
    'A step that is meant to stop a member needs host.run.disrupt or "effect: disrupt". See "Declare the steps that stop a member" in CHANGELOG.md.',
  ]
  return refused(memberStopped, lines.join('\n'))
}

export const checkSummary = (members: readonly WatchedMember[]): string =>
  `check that ${listed(
    members.map(({ member }) => member),
    mostNamed,
  )} ${members.length === 1 ? 'is' : 'are'} still serving`

export const asDown = ({
  cluster,
  member,
  host,
  changedMs,
  serves,
  found,
  inspection,
}: WatchedMember): DownMember => ({
  inspection,
  cluster,
  member,
  host,
  state: found === 'no' && serves !== 'unknown' ? 'stopped' : 'unknown',
  changedMs,
})
