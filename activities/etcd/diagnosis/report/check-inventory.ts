import { attempt } from '../../../common/failure.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import type { Environment } from '../../../engine/action/environment.ts'
import { createReadingContext } from '../../../engine/execute/reading-context.ts'
import { tlsSource } from '../../access/client/tls-files.ts'
import { encryptionAdvice, undeclaredBuckets } from '../../backup/snapshots/unencrypted.ts'
import { explain, found } from '../../findings/explain.ts'
import { askingEachHostOnce } from '../observe/observe.ts'
import { diagnose } from '../rules/diagnose.ts'
import { type InventoryFinding, judgeInventory } from '../rules/inventory.ts'
import { observeWithHistory } from './survey.ts'
import type { Finding } from '../../../engine/action/finding.ts'
import type { InventoryCheck } from '../../../engine/action/plugin.ts'

/** A finding about the inventory, with the expected and the observed state. */
export interface Difference extends Finding {
  /** The host or cluster, such as `h1` or `demo`. */
  readonly where: string
  /** The state that the inventory describes. */
  readonly expected: string
  readonly seen: string
  /** The operator's next step; "" if `seen` already describes that step. */
  readonly hint: string
}

interface Checked extends InventoryCheck {
  readonly differences: readonly Difference[]
}

/**
 * Observes a cluster as etcd-inspect does. Returns its differences from the inventory and its urgent findings.
 * Read-only. Throws `InputError` for an unknown cluster.
 */
export async function compareWithInventory(environment: Environment, name: string): Promise<Checked> {
  const run = { id: 'inventory-check', key: 'inventory-check', runbook: '', hash: '' }
  const reading = await createReadingContext(environment, { run }, new AbortController().signal)
  const cluster = clusterNamed(reading.inventory, name)
  const loaded = cluster.tls && (await attempt(tlsSource(name, cluster.tls)))
  const own = { host: '', member: '', hint: '' }
  const buckets = undeclaredBuckets(cluster).map(({ host }) => {
    const compared = {
      expected: `encrypted backups in ${host}`,
      seen: 'no recipients',
      hint: encryptionAdvice,
    }
    return differenceOf(name, found('inventory-bucket-unencrypted', { ...own, ...compared }))
  })
  const only = (one: InventoryFinding) => ({
    differences: [differenceOf(name, one), ...buckets],
    unknown: [],
  })
  if (loaded && 'why' in loaded) {
    const expected = 'valid TLS files on this machine'
    return only(found('inventory-certificate', { ...own, expected, seen: loaded.why }))
  }
  // The context's own hosts would receive the binaries that some reads need.
  const hosts = environment.hosts(reading.inventory)
  const context = askingEachHostOnce({
    ...reading,
    host: (host, at) => (at ? reading.host(host, at) : hosts.host(host)),
  })
  const seen = await observeWithHistory({ context, cluster }, { hash: true, setup: true })
  if (seen.unasked !== undefined)
    return only(
      found('inventory-unchecked', { ...own, expected: 'access to the members', seen: seen.unasked }),
    )
  const restated = (finding: Finding, expected: string, hint = ''): Difference => ({
    ...finding,
    where: name,
    expected,
    seen: finding.message,
    hint,
  })
  const urgent = diagnose(seen).filter(
    ({ code, severity }) => severity === 'urgent' && !seen.etcd.findings.some((one) => one.code === code),
  )
  const differences = [
    ...judgeInventory(seen).map((one) => differenceOf(name, one)),
    ...buckets,
    ...seen.etcd.findings.map((one) => restated(one, 'a healthy member')),
    ...urgent.map((one) =>
      restated(
        one,
        'no urgent finding',
        `For the command that fixes this: quorate run etcd-inspect -c ${name}`,
      ),
    ),
  ]
  return { differences, unknown: seen.unknown }
}

function differenceOf(cluster: string, one: InventoryFinding): Difference {
  const { host, expected, seen, hint } = one.evidence
  const finding = explain(one, { cluster, timeOf: () => new Date().toISOString() })
  return { ...finding, where: host || cluster, expected, seen, hint }
}
