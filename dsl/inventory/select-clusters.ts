import { labelsIn, type Selected, withoutNot } from '../program/select-hosts.ts'
import type { Cluster } from './inventory.ts'
import { listed, suggest } from '../util/near.ts'
import { fits } from '../util/wildcard.ts'
import { own } from '../util/json.ts'

type Clusters = Readonly<Record<string, Pick<Cluster, 'labels'>>>

/**
 * Selects clusters from an inventory and sorts them by name. A selection is a list or comma-separated string of terms.
 * A term is a name (`prod-eu`), a pattern (`prod-*`), a label (`env=prod`) or several that must all match
 * (`env=prod&region=eu`). A leading `!` excludes clusters. A term that matches no cluster is an error, because it is
 * probably a typo.
 */
export function selectClusters(selection: string | readonly string[], clusters: Clusters): Selected {
  const terms = [selection]
    .flat()
    .flatMap((text) => text.split(','))
    .map((term) => term.trim())
    .filter((term) => term !== '')
  const all = Object.keys(clusters)
  const selected = (some: readonly string[]) =>
    all.filter((name) => isSelected(some, name, clusters[name]?.labels ?? {}))
  const unused = terms.map(withoutNot).find((term) => selected([term]).length === 0)
  if (unused !== undefined) return { ok: false, message: noMatch(unused, clusters) }
  const names = terms.length === 0 ? [] : selected(terms)
  if (names.length === 0)
    return { ok: false, message: `"${terms.join(',')}" does not select any clusters. ${available(clusters)}` }
  return { ok: true, names: names.toSorted() }
}

/** True if a cluster matches at least one term and no `!` term. */
export function isSelected(
  terms: readonly string[],
  name: string,
  labels: Readonly<Record<string, string>>,
): boolean {
  const isMatch = (term: string): boolean =>
    withoutNot(term)
      .split('&')
      .every((part) => matches(part.trim(), name, labels))
  const wanted = terms.filter((term) => !term.startsWith('!'))
  return (
    (wanted.length === 0 || wanted.some(isMatch)) &&
    !terms.some((term) => term.startsWith('!') && isMatch(term))
  )
}

function matches(part: string, name: string, labels: Readonly<Record<string, string>>): boolean {
  const at = part.indexOf('=')
  if (at < 0) return fits(part, name)
  const value = own(labels, part.slice(0, at).trim())
  return value !== undefined && fits(part.slice(at + 1).trim(), value)
}

function noMatch(term: string, clusters: Clusters): string {
  if (!/[=*&]/.test(term))
    return `The inventory has no cluster "${term}". ${suggest(term, Object.keys(clusters)) ?? ''}`.trimEnd()
  return `"${term}" does not match any cluster in the inventory. ${available(clusters)}`
}

function available(clusters: Clusters): string {
  const labels = labelsIn(clusters)
  const names = `Available clusters: ${listed(Object.keys(clusters).toSorted(), 12)}.`
  return labels.length === 0 ? names : `${names} Labels: ${listed(labels, 12)}.`
}
