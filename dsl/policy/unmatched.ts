import { isSelected } from '../inventory/select-clusters.ts'
import { hostsMatching } from '../program/select-hosts.ts'
import { fits } from '../util/wildcard.ts'
import type { RuledInventory } from './permit.ts'
import type { Policy } from './policy.ts'

/** A term in a rule that matches nothing and is probably misspelled. */
export interface UnmatchedTerm {
  readonly message: string
  /**
   * True if the typo permits more than intended. This applies to a typo in a requirement, a window or a freeze,
   * and in an exclusion under `allow`.
   */
  readonly permitsMore: boolean
}

/** Finds rule terms that match nothing. Runbook names are only checked if `runbooks` is given. */
export function unmatchedTerms(
  policy: Policy | undefined,
  inventory: RuledInventory,
  runbooks?: readonly string[],
): readonly UnmatchedTerm[] {
  const matches = {
    runbooks: (term: string) => runbooks?.some((name) => fits(term, name)) ?? true,
    clusters: (term: string) =>
      Object.entries(inventory.clusters).some(([name, { labels = {} }]) => isSelected([term], name, labels)),
    hosts: (term: string) => hostsMatching(term, inventory).length > 0,
  }
  return (['allow', 'require', 'windows', 'freezes'] as const).flatMap((section) =>
    (policy?.[section] ?? []).flatMap((rule) =>
      (['runbooks', 'clusters', 'hosts'] as const).flatMap((key) =>
        (rule[key] ?? [])
          .filter((term) => term !== '*' && !matches[key](term.replace(/^!/, '')))
          .map((term) => ({
            message: `In policy rule "${rule.name}", "${term}" does not match any ${key}.`,
            permitsMore: (section !== 'allow') !== term.startsWith('!'),
          })),
      ),
    ),
  )
}
