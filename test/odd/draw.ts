import { hash } from 'node:crypto'
import type { Entry, Fault, Oddity, Procedure } from './entry.ts'
import { faults } from './faults.ts'
import { oddities } from './oddities.ts'
import { procedures } from './procedures.ts'
import { ordinarySetup, type Setup } from './setup.ts'
import { pauseMembers } from './slowness.ts'

export interface Case {
  readonly oddities: readonly Oddity[]
  readonly fault: Fault | undefined
  /** If undefined, the case only follows the advice of etcd-inspect. */
  readonly procedure: Procedure | undefined
  /** Selects the affected member and the step at which a run is terminated. */
  readonly pick: number
}

/** The number of cases in a campaign. */
export const campaignSize = 300

export const entries: readonly Entry[] = [...oddities, ...faults, ...procedures]

export const entriesOf = ({ oddities: some, fault, procedure }: Case): Entry[] => [
  ...some,
  ...[fault, procedure].filter((entry) => entry !== undefined),
]

export function setupOf(drawn: Case): Setup {
  const setup = ordinarySetup()
  for (const entry of entriesOf(drawn)) entry.shape?.(setup)
  return setup
}

/** Returns false if any entries of the case are mutually exclusive. */
export function isPossible(drawn: Case): boolean {
  const all = entriesOf(drawn)
  const decided = all.flatMap(({ name, decides = [] }) => [name, ...decides])
  const setup = setupOf(drawn)
  if (new Set(decided).size < decided.length || pausesCostQuorum(drawn, setup)) return false
  return all.every(({ fits }) => fits?.(setup) ?? true)
}

/**
 * A fault may use up the failure tolerance of fewer than five members. Each pause is then a real outage, which the
 * witness cannot judge because it looks only before and after.
 */
const pausesCostQuorum = ({ fault }: Case, { slowness, size }: Setup): boolean =>
  slowness.includes(pauseMembers) && fault !== undefined && fault.breaks !== 'quorum' && size < 5

/** Returns true if a careful operator would go ahead with the run, so refusing it would be wrong. */
export function mustEndWell(drawn: Case): boolean {
  const { fault, procedure } = drawn
  if (procedure === undefined || procedure.mayRefuse?.(setupOf(drawn))) return false
  return fault === undefined ? procedure.recovers !== true : (fault.curedBy ?? []).includes(procedure.name)
}

/**
 * Returns case `number` (1-based) for a seed. Every entry is guaranteed to appear in at least one case of a campaign.
 * Choices depend on the entry names, so adding an entry leaves most cases unchanged.
 */
export function drawCase(seed: number, number: number): Case {
  const due = dueIn(seed).get(number % campaignSize)
  const below = (limit: number, ...what: readonly unknown[]) => hashOf(seed, number, ...what) % limit
  // Prefer runs that must succeed, because a refused run exercises little of the setup.
  const wantsUse = below(4, 'use') > 0
  const hasFault = faults.some((fault) => fault === due) || below(5, 'fault') < 3
  for (let tries = 0; tries < 10_000; tries++) {
    const first = <Item extends Entry>(list: readonly Item[], count = 1): Item[] =>
      list
        .map((item) => ({ item, rank: item === due ? -1 : hashOf(seed, number, tries, item.name) }))
        .toSorted((one, other) => one.rank - other.rank)
        .slice(0, count)
        .map(({ item }) => item)
    const some = first(oddities, 2 + below(5, tries))
    const drawn = {
      oddities: oddities.filter((oddity) => some.includes(oddity)),
      fault: hasFault ? first(faults)[0] : undefined,
      procedure: first(procedures)[0],
      pick: below(60, tries, 'pick'),
    }
    const hasNoCure = drawn.fault !== undefined && drawn.fault.curedBy === undefined
    const isWanted =
      !wantsUse || mustEndWell(drawn) || (hasNoCure && below(6, tries, 'cure') === 0) || tries > 500
    if (isWanted && isPossible(drawn)) return drawn
  }
  throw new Error(`No case can have ${due?.name}: the other entries exclude it.`)
}

const campaigns = new Map<number, readonly Case[]>()

/** Draws the cases for a seed. If too few of their runs must succeed, uses a derived seed instead. */
function campaignOf(seed: number): readonly Case[] {
  const cases = campaigns.get(seed) ?? Array.from({ length: campaignSize }, (_, at) => drawCase(seed, at + 1))
  campaigns.set(seed, cases)
  return cases.filter(mustEndWell).length > campaignSize / 2 ? cases : campaignOf(hashOf(seed, 'again'))
}

function dueIn(seed: number): ReadonlyMap<number, Entry> {
  const due = new Map<number, Entry>()
  for (const entry of entries) {
    let at = hashOf(seed, entry.name) % campaignSize
    while (due.has(at)) at = (at + 1) % campaignSize
    due.set(at, entry)
  }
  return due
}

const hashOf = (...words: readonly unknown[]): number =>
  hash('sha256', words.join(' '), 'buffer').readUInt32BE()

/** Returns a name from which `caseNamed` can recreate the case. */
export const nameOf = (drawn: Case): string =>
  [...entriesOf(drawn).map(({ name }) => name), `pick=${drawn.pick}`].join(',')

export function caseNamed(text: string): Case {
  const names = text.split(',')
  const unknown = names.filter(
    (name) => !/^pick=\d+$/.test(name) && !entries.some((one) => one.name === name),
  )
  if (unknown.length > 0)
    throw new Error(
      `No entry is named ${unknown.join(', ')}. There are: ${entries.map(({ name }) => name).join(', ')}.`,
    )
  const named = <Item extends Entry>(list: readonly Item[]) => list.filter(({ name }) => names.includes(name))
  if (named(faults).length > 1 || named(procedures).length > 1)
    throw new Error(`${text} has more than one fault or runbook.`)
  const pick = Number(/pick=(\d+)/.exec(text)?.[1] ?? 0)
  const drawn = { oddities: named(oddities), fault: named(faults)[0], procedure: named(procedures)[0], pick }
  if (!isPossible(drawn)) throw new Error(`The entries of ${text} exclude each other.`)
  return drawn
}

/** Returns the cases for a selection such as `7 20-30 mount-point,host-off,replace`, each with its title. */
export function selectCases(text: string, seed: number): { title: string; drawn: Case }[] {
  return text
    .trim()
    .split(/\s+/)
    .flatMap((word) => {
      const [, first, last = first] = /^([1-9]\d{0,3})(?:-(\d{1,4}))?$/.exec(word) ?? []
      if (first === undefined) return [{ title: 'named', drawn: caseNamed(word) }]
      if (Number(last) < Number(first)) throw new Error(`The range ${word} is empty.`)
      const numbers = Array.from({ length: Number(last) - Number(first) + 1 }, (_, at) => Number(first) + at)
      return numbers.map((number) => ({
        title: `seed ${seed} case ${number}`,
        drawn: campaignOf(seed)[number - 1] ?? drawCase(seed, number),
      }))
    })
}

/** Removes entries one at a time as long as the case still fails, and returns the reduced case. */
export async function shrinkCase(drawn: Case, fails: (smaller: Case) => Promise<boolean>): Promise<Case> {
  let smallest = drawn
  for (const entry of entriesOf(drawn)) {
    const { oddities: some, fault, procedure, pick } = smallest
    const smaller = {
      oddities: some.filter((oddity) => oddity !== entry),
      fault: fault === entry ? undefined : fault,
      procedure: procedure === entry ? undefined : procedure,
      pick,
    }
    if (isPossible(smaller) && (await fails(smaller))) smallest = smaller
  }
  return smallest
}
