import { type Archive, inSnapshot } from '../record/archive.ts'
import type { StoredListing } from '../record/listing.ts'
import type { RunListing, RunPage, RunQuery, Verification, VerificationFinding } from '../record/store.ts'
import { integrityOf, isTampered, type TamperedRun } from './integrity.ts'
import { readSeals, type Seals } from './seals.ts'
import { verifyRun } from './verify-one.ts'
import { damagedIndex, type VerifyOptions } from './verify.ts'

/** A snapshot of the audit log that knows which of its runs can be believed. Everything shown to auditors uses one. */
export interface Auditor {
  /** All runs, unverified. */
  readonly store: Archive
  readonly seals: Seals
  /** Lists the runs that the user may see, unverified. */
  runs(query: RunQuery): Promise<RunPage>
  /** The runs as the indexes have them, unverified. */
  listings(): Promise<ReadonlyMap<string, StoredListing>>
  maySee(run: TamperedRun): boolean
  verify(run: string): Promise<Verification>
  /** Verifies a run, and describes it if it was tampered with. */
  tampered(run: string): Promise<TamperedRun | undefined>
  /** Finds the runs that a query could miss because they were tampered with. */
  hidden(): Promise<HiddenRuns>
}

export interface HiddenRuns {
  readonly runs: readonly TamperedRun[]
  /** The number of runs that have no seal with a listing, and were too many to verify. */
  readonly unchecked: number
}

/** Throws `StoreError`. */
export const withAuditor = <Result>(
  store: Archive,
  trust: VerifyOptions | undefined,
  use: (auditor: Auditor) => Promise<Result>,
): Promise<Result> =>
  inSnapshot(store, async (view) => use(auditorOf(view, await readSeals(view, trust), trust, store.maySee)))

function auditorOf(
  store: Archive,
  seals: Seals,
  trust: VerifyOptions | undefined,
  maySee: Archive['maySee'],
): Auditor {
  const verified = new Map<string, Verification>()
  let listings: Promise<ReadonlyMap<string, StoredListing>> | undefined
  let hidden: Promise<HiddenRuns> | undefined
  const readListings = () => (listings ??= store.listings())

  async function verify(run: string): Promise<Verification> {
    const known = verified.get(run)
    if (known) return known
    const own = await verifyRun(store, run, trust)
    const wrong = [...own.wrong.filter((one) => (one.run ?? run) === run), ...seals.findingsOn(run, own)]
    const distinct = [...new Map(wrong.map((one) => [one.message, one])).values()]
    const ok = wrong.length === 0 && own.signers.every(({ trusted }) => trusted)
    return remember(run, { ...own, ok, wrong: distinct })
  }

  function remember(run: string, verification: Verification): Verification {
    verified.set(run, verification)
    return verification
  }

  async function tampered(run: string): Promise<TamperedRun | undefined> {
    const verification = await verify(run)
    const integrity = integrityOf(verification)
    if (!isTampered(integrity)) return undefined
    const seal = seals.byRun.get(run)
    const stored = seal ? undefined : (await readListings()).get(run)
    // The columns of a run that never had a seal are all that is known about it.
    const listing = seal ? seal.listing : seals.lostUntilMs === undefined ? stored : undefined
    const { digest: _digest, began, ended, ...signed } = listing ?? {}
    const { runbook, cluster, program }: Partial<RunListing> = signed
    const workflow =
      seal?.workflow ?? verification.wrong.find((one) => one.workflow)?.workflow ?? stored?.workflow ?? run
    const beganMs = Date.parse(began ?? '')
    return {
      ...{ run, workflow, integrity },
      ...(runbook !== undefined && { runbook, cluster: cluster ?? '' }),
      ...(program !== undefined && { program }),
      ...(!Number.isNaN(beganMs) && { beganMs }),
      endedMs: Date.parse(ended ?? seal?.at ?? '') || (seals.lostUntilMs ?? Infinity),
    }
  }

  async function findHidden(): Promise<HiddenRuns> {
    const stored = await readListings()
    const { suspects, unchecked } = suspectsAmong(stored, seals)
    const runs = [...seals.gaps]
    for (const run of suspects) {
      const verification = await verify(run)
      const wrong: readonly VerificationFinding[] = ['intact', 'unknown-key'].includes(
        integrityOf(verification),
      )
        ? damagedIndex(seals.byRun.get(run), verification.events, stored)
        : []
      if (wrong.length > 0) remember(run, { ...verification, ok: false, wrong })
      const found = await tampered(run)
      if (found) runs.push(found)
    }
    return { runs, unchecked }
  }

  return {
    store,
    seals,
    runs: async (query) =>
      store.runs(
        maySee ? { ...query, among: (query.among ?? (await store.runKinds())).filter(maySee) } : query,
      ),
    maySee: ({ runbook, cluster = '' }) => runbook === undefined || (maySee?.({ runbook, cluster }) ?? true),
    listings: readListings,
    verify,
    tampered,
    hidden: () => (hidden ??= findHidden()),
  }
}

/** The limits for runs without a signed listing, which only a full verification can clear. */
const [mostRuns, mostEvents] = [100, 10_000]

function suspectsAmong(stored: ReadonlyMap<string, StoredListing>, seals: Seals) {
  const suspects = new Set(seals.suspects)
  const unsigned: (StoredListing & { readonly run: string; readonly isOdd: boolean })[] = []
  for (const run of new Set([...seals.byRun.keys(), ...stored.keys()])) {
    const [seal, now] = [seals.byRun.get(run), stored.get(run)]
    if (seals.removed.has(run)) {
      if (now) suspects.add(run)
    } else if (!now?.events || (seal && seal.seq !== now.events)) suspects.add(run)
    else if (seal?.listing === undefined) unsigned.push({ ...now, run, isOdd: isOdd(now, seal?.workflow) })
    else if (seal.listing.digest !== now.digest) suspects.add(run)
  }
  const ordered = unsigned
    .filter(({ run }) => !suspects.has(run))
    .toSorted((a, b) => Number(b.isOdd) - Number(a.isOdd) || ((a.began ?? '') < (b.began ?? '') ? 1 : -1))
  let [runs, events] = [0, 0]
  for (const one of ordered) {
    if (runs === mostRuns || events + one.events > mostEvents) continue
    runs += 1
    events += one.events
    suspects.add(one.run)
  }
  return { suspects, unchecked: ordered.length - runs }
}

/** A run's ID usually names its runbook and cluster, and even the seals of earlier releases sign the ID. */
const isOdd = ({ workflow = '', runbook = '\0', cluster = '' }: StoredListing, signed = workflow): boolean =>
  !signed.includes(runbook) || !signed.includes(cluster)

/** Returns the tampered runs that the user may see and that a query could select. */
export const tamperedMatching = (auditor: Auditor, runs: readonly TamperedRun[], query: RunQuery) =>
  runs.filter((one) => auditor.maySee(one) && mayMatch(one, query))

/** Only what a seal signs can rule a run out. */
function mayMatch(
  { run, workflow, runbook, cluster, beganMs, endedMs }: TamperedRun,
  query: RunQuery,
): boolean {
  const { sinceMs = -Infinity, untilMs = Infinity } = query
  if (query.run !== undefined && query.run !== run && query.run !== workflow) return false
  if ((beganMs ?? endedMs) < sinceMs || (beganMs ?? -Infinity) >= untilMs) return false
  return (
    runbook === undefined ||
    ((query.runbook ?? runbook) === runbook && (query.cluster ?? cluster) === cluster)
  )
}
