import { isSelected } from '../inventory/select-clusters.ts'
import { hostsMatching } from '../program/select-hosts.ts'
import { fits } from '../util/wildcard.ts'
import type { RuledInventory } from './permit.ts'
import type { Policy } from './policy.ts'

/** A term of a rule that matches nothing, and is probably misspelt. */
export interface UnmatchedTerm {
  readonly message: string
  /** The mistake permits more than was meant: the term is in a requirement, or is an exclusion. */
  readonly permitsMore: boolean
}

/** Without `runbooks`, the names of runbooks are not checked. */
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
  return (['allow', 'require'] as const).flatMap((section) =>
    (policy?.[section] ?? []).flatMap((rule) =>
      (['runbooks', 'clusters', 'hosts'] as const).flatMap((key) =>
        (rule[key] ?? [])
          .filter((term) => term !== '*' && !matches[key](term.replace(/^!/, '')))
          .map((term) => ({
            message: `In the rule "${rule.name}" of the policy, "${term}" matches none of the ${key}.`,
            permitsMore: (section === 'require') !== term.startsWith('!'),
          })),
      ),
    ),
  )
}
