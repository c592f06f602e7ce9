import { setTimeout as sleep } from 'node:timers/promises'
import { no, unknown, yes } from '../../activities/common/answer.ts'
import { InputError, UnknownOutcomeError } from '../../activities/common/failure.ts'
import type { SharedInventory } from '../../activities/engine/action/action.ts'
import type { Archive } from '../../audit/record/archive.ts'
import { prepareAgain } from '../../audit/record/notes.ts'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import { changeBetween, type KeptChange } from '../../dsl/inventory/kept-changes.ts'
import { contentOfTexts } from '../../dsl/inventory/kept-texts.ts'
import { messageOf } from '../../dsl/util/text.ts'
import { type InventoryFiles, loadInventoryFiles } from './inventory.ts'
import { type CurrentInventory, joinInventory, requireAgreement } from './kept.ts'
import { formerKeys } from './keys.ts'
import { type InventoryLog, inventoryLog } from './log.ts'

export interface SharingOptions {
  /** The file or directory. */
  readonly inventory: string
  /** Throws `StoreError` while the record cannot be opened. */
  readonly archive: () => Promise<Archive>
  /** If set, the worker continues with the changes that it knows while the record is down. */
  readonly breakGlass?: string | undefined
  readonly say: (line: string) => void
  /** How long a step waits for the record. Default 10 s. */
  readonly waitMs?: number
}

export interface WorkerInventory extends SharedInventory {
  /** Returns the files with the changes that runs have made. Throws `InputError` if that is invalid or unknown. */
  load(): Promise<Inventory>
}

/** The inventory of a worker. Each call asks the record, so a step sees what the step before it did on another worker. */
export function shareInventory(options: SharingOptions): WorkerInventory {
  const { inventory: path, archive, breakGlass, say } = options
  const log = inventoryLog(archive, path)
  const current = following(log, options)
  const withKeys = formerKeys()
  return {
    async load() {
      const now = await current()
      return withKeys(requireAgreement(now), now.all)
    },
    async texts() {
      const now = await current()
      requireAgreement(now)
      return now.texts
    },
    async canKeep() {
      try {
        const { notes, name } = await archive()
        await log.read()
        return (await notes.isReady()) ? yes : no(prepareAgain(name))
      } catch (error) {
        return unknown(messageOf(error))
      }
    },
    async keep({ before, after, isWritten, ...about }) {
      const at = new Date().toISOString()
      const change = changeBetween(contentOfTexts(before), contentOfTexts(after), { ...about, at })
      try {
        if (isWritten && !(await (await archive()).notes.isReady())) return
        await log.add({ kind: 'change', ...change })
      } catch (error) {
        const failed = `The record cannot keep that ${about.says}. ${messageOf(error)}`
        if (!isWritten || breakGlass === undefined) throw new UnknownOutcomeError(failed, { cause: error })
        say(`${failed} Only ${path} of this worker has the change: copy it to all other workers.`)
      }
    },
    async noteWritten(run) {
      try {
        const written = (await current()).present.filter((one) => one.run === run && one.state !== 'own')
        const own = (await archive()).isShared ? {} : { own: path }
        if (written.length > 0) await log.add({ kind: 'arrived', changes: written.map(({ n }) => n), ...own })
      } catch {
        // A later look at the files notes the arrival.
      }
    },
  }
}

interface Joined {
  readonly files: InventoryFiles
  readonly kept: readonly KeptChange[]
  readonly result: Promise<CurrentInventory>
}

/** Returns a function that joins the files and the changes as they are, and notes the changes that have arrived. */
function following(log: InventoryLog, options: SharingOptions): () => Promise<CurrentInventory> {
  const { inventory: path, breakGlass, say, waitMs = 10_000 } = options
  const read = breakGlass === undefined ? () => patiently(log, waitMs) : lastKnown(log, say)
  let last: Joined | undefined
  let before: CurrentInventory | undefined
  let noted: CurrentInventory | undefined
  return async () => {
    // In this order, because a run writes its file before it notes that.
    const kept = await read()
    const files = await loadInventoryFiles(path)
    if (last?.files !== files || last.kept !== kept)
      last = { files, kept, result: joinInventory(files, kept, before) }
    const now = await last.result
    if (stateOf(now) !== stateOf(before)) say(stateOf(now))
    before = now
    const changes = noted === now ? [] : now.present.filter(({ state }) => state === 'open').map(({ n }) => n)
    noted = now
    if (changes.length > 0) log.add({ kind: 'arrived', changes }).catch(() => (noted = undefined))
    return now
  }
}

function stateOf(current: CurrentInventory | undefined): string {
  const { conflicts = [], pending = [] } = current ?? {}
  if (conflicts.length > 0)
    return 'The inventory is in conflict with changes that runs have made, so every step fails. `quorate inventory diff` says more.'
  return pending.length === 0
    ? 'The files of the inventory have all changes that runs have made.'
    : `Changes that the files of the inventory lack, and that the record keeps: ${pending.length}. \`quorate inventory diff\` prints them.`
}

async function patiently(log: InventoryLog, waitMs: number): Promise<readonly KeptChange[]> {
  for (const endMs = Date.now() + waitMs; ; await sleep(250)) {
    try {
      return await log.read()
    } catch (error) {
      if (Date.now() >= endMs)
        throw new InputError(
          `It is unknown where the members are, because the record keeps the changes of the inventory. ${messageOf(error)} If that cannot wait, use --local, or set QUORATE_AUDIT_BREAK_GLASS for the workers.`,
          { cause: error },
        )
    }
  }
}

/** While the record is down, steps do not wait for it. */
function lastKnown(log: InventoryLog, say: (line: string) => void): () => Promise<readonly KeptChange[]> {
  let known: readonly KeptChange[] | undefined
  let isDown = false
  const none: readonly KeptChange[] = []
  const refresh = async (): Promise<void> => {
    try {
      known = await log.read()
      isDown = false
    } catch (error) {
      if (!isDown)
        say(
          `THE INVENTORY MAY BE OUT OF DATE: ${messageOf(error)} Steps use the files ${known === undefined ? 'alone' : 'with the changes that were read last'}.`,
        )
      isDown = true
    }
  }
  return async () => {
    const refreshed = refresh()
    if (!isDown) await refreshed
    return known ?? none
  }
}
