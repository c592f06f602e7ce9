import type { Archive } from '../record/archive.ts'
import { isSameRow, type Row } from '../record/sql.ts'
import type { Checkpoint, Verification, VerificationFinding } from '../record/store.ts'
import type { TamperedRun } from './integrity.ts'
import { checkAnchors, type FindingLists } from './verify-anchors.ts'
import { createCheckpointReader, type KnownCheckpoint } from './verify-checkpoints.ts'
import { checkSigners, lostCheckpoints, lostSeal, type VerifyOptions } from './verify.ts'

/** The facts that the chain of checkpoints proves about all runs. */
export type Seals = Awaited<ReturnType<typeof readSeals>>

/** Checks the chain of checkpoints, without reading any events. Throws `StoreError`. */
export async function readSeals(store: Archive, trust: VerifyOptions = {}) {
  const { known, wrong } = await readChain(store)
  const findings: FindingLists = { wrong, notes: [] }
  const signers = checkSigners(known, trust, findings)
  checkAnchors(known, trust.anchors ?? [], undefined, findings)
  const trusted = new Set(signers.flatMap((one) => (one.trusted ? one.fingerprint : [])))
  const byRun = new Map<string, Checkpoint>()
  const [removed, vouchedFor] = [new Set<string>(), new Set<string>()]
  for (const { checkpoint, fingerprint } of known) {
    const { kind, n, run, workflow } = checkpoint
    const isForeign = vouchedFor.has(run) && !trusted.has(fingerprint)
    if (trusted.has(fingerprint)) vouchedFor.add(run)
    if (kind === 'sealed' && !isForeign) byRun.set(run, checkpoint)
    if (kind !== 'removed') continue
    removed.add(run)
    const message = `Checkpoint ${n} removed the run, and is signed with a key that is not trusted.`
    if (isForeign) wrong.push({ checkpoint: n, run, workflow, message })
  }
  const lost = lostCheckpoints(known, wrong)
  const lastLost = lost.at(-1)
  return {
    /** The last seal of each run. */
    byRun: byRun as ReadonlyMap<string, Checkpoint>,
    removed: removed as ReadonlySet<string>,
    hasUnknownKey: trust.trusted === undefined && trusted.size < signers.length,
    /** Set if checkpoints are missing or invalid: all of them were written before this time. */
    lostUntilMs: lastLost?.untilMs,
    /** The runs that the findings name. */
    suspects: wrong.flatMap(({ run }) => run ?? []),
    /** The runs that may have vanished together with their checkpoints. */
    gaps: lost
      .filter(({ run }) => run === undefined)
      .map(({ n, untilMs }): TamperedRun => ({
        run: '',
        workflow: `The run of checkpoint ${n}`,
        integrity: 'missing',
        endedMs: untilMs,
      })),
    /** Returns what the run's own verification cannot see. */
    findingsOn(run: string, { notes }: Verification): readonly VerificationFinding[] {
      const own = wrong.filter((one) => one.run === run)
      return own.length > 0 ? own : lostSeal(notes, lastLost)
    },
  }
}

interface Chain {
  readonly rows: readonly Row[]
  readonly known: readonly KnownCheckpoint[]
}

const noChain: Chain = { rows: [], known: [] }

/** The last chain that was intact. Every row is read again each time, and only an identical one counts as checked. */
let intact = noChain

/**
 * A signature covers the hash of the previous checkpoint, so the last signature of each key proves all the texts before
 * it. The other signatures, which take most of the time, are needed only to locate damage.
 */
async function readChain(store: Archive) {
  const rows: Row[] = []
  for await (const row of store.checkpointRows()) rows.push(row)
  const start = intact.rows.every((row, at) => isSameRow(row, rows[at])) ? intact : noChain
  const added = rows.slice(start.rows.length)
  const last = new Set(new Map(added.map((row) => [row['public_key'], row])).values())
  const quick = checked(added, (row) => last.has(row), start.known)
  if (quick.wrong.length > 0) return checked(rows)
  intact = { rows, known: quick.known }
  return quick
}

function checked(rows: readonly Row[], needsSignature?: (row: Row) => boolean, before: Chain['known'] = []) {
  const wrong: VerificationFinding[] = []
  const readNext = createCheckpointReader(true, wrong, needsSignature, before.at(-1))
  const known: Chain['known'] = before.concat(rows.flatMap((row) => readNext(row) ?? []))
  return { known, wrong }
}
