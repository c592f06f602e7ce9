import type { ListedProgram, Listing } from '../dsl/program/listing.ts'
import { bySituation } from '../dsl/program/situations.ts'

type Entry = Pick<ListedProgram, 'name' | 'situation' | 'actions' | 'effect' | 'listed' | 'isCustom'>

export interface RunbookGroup<Runbook> {
  readonly title: string
  /** Lists show the `first` groups at once, and the rest one step away. */
  readonly listed: Listing
  readonly runbooks: readonly Runbook[]
}

export const listingOf = ({ listed, isCustom }: Entry): Listing => listed ?? (isCustom ? 'first' : 'other')

/**
 * Groups runbooks for every list: the main ones, a team's own, the others by situation, and those that a diagnosis
 * recommends. No group is empty.
 */
export function runbookGroups<Runbook extends Entry>(
  entries: readonly Runbook[],
): readonly RunbookGroup<Runbook>[] {
  const listedAs = (listed: Listing) => entries.filter((one) => listingOf(one) === listed)
  const together = (some: readonly Runbook[]) => bySituation(some).flatMap(([, runbooks]) => runbooks)
  const first = listedAs('first')
  const groups: readonly RunbookGroup<Runbook>[] = [
    { title: 'Main runbooks', listed: 'first', runbooks: together(first.filter((one) => !one.isCustom)) },
    ...bySituation(
      first.filter((one) => one.isCustom),
      'Custom runbooks',
    ).map(([title, runbooks]) => ({ title, listed: 'first' as const, runbooks })),
    ...bySituation(listedAs('other')).map(([title, runbooks]) => ({
      title,
      listed: 'other' as const,
      runbooks,
    })),
    { title: 'Recommended by a diagnosis', listed: 'diagnosis', runbooks: together(listedAs('diagnosis')) },
  ]
  return groups.filter(({ runbooks }) => runbooks.length > 0)
}
