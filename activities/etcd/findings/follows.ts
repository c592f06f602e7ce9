import type { Finding } from '../../engine/action/finding.ts'
import type { FindingCode } from './explain.ts'
import { ofAnswers } from './answers.ts'
import { ofInventory } from './inventory.ts'
import { ofDownMembers, ofMembership } from './members.ts'
import { ofQuorum } from './quorum.ts'

/** The findings with these `effects` say nothing new after one with such a cause. */
interface Relation {
  readonly causes: readonly string[]
  readonly effects: readonly string[]
  /** Set if both must be about the same host. */
  readonly isLocal?: true
}

const codes = (...all: readonly FindingCode[]) => all

const relations: readonly Relation[] = [
  // Members that disagree with the served data are the evidence of a loss, and their remedies would complete it.
  {
    causes: codes('writes-lost'),
    effects: [ofDownMembers, ofMembership, ofAnswers, ofInventory]
      .flatMap(Object.keys)
      .filter((code) => code !== 'member-wal-deleted')
      .concat(codes('voters-too-few', 'peer-port-closed', 'cluster-split')),
  },
  {
    causes: Object.keys(ofQuorum),
    effects: codes('member-stopped', 'member-data-missing', 'member-data-damaged', 'member-host-unreachable'),
  },
  { causes: codes('cluster-unreachable'), effects: codes('host-unreachable') },
  { causes: codes('managed-not-serving'), effects: codes('member-unreachable', 'member-without-leader') },
  { causes: codes('disk-full'), effects: codes('member-disk-full'), isLocal: true },
  {
    causes: codes('database-full'),
    effects: codes('database-near-quota', 'database-fragmented', 'database-growing'),
  },
]

/** True if a finding follows from the first one of a diagnosis. A fence may show that a run is still at work. */
export const followsFrom = (first: Finding, other: Finding): boolean =>
  !other.evidence.some(({ fact }) => fact === 'fencedBy') &&
  relations.some(
    ({ causes, effects, isLocal }) =>
      causes.includes(first.code) && effects.includes(other.code) && (!isLocal || first.host === other.host),
  )
