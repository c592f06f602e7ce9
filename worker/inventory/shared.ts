import { setTimeout as sleep } from 'node:timers/promises'
import { no, unknown, yes } from '../../activities/common/answer.ts'
import { ActionError, InputError, UnknownOutcomeError } from '../../activities/common/failure.ts'
import type { SharedInventory } from '../../activities/engine/action/action.ts'
import type { Archive } from '../../audit/record/archive.ts'
import { prepareAgainMessage } from '../../audit/record/notes.ts'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import { changeBetween, type KeptChange } from '../../dsl/inventory/kept-changes.ts'
import { contentOfTexts } from '../../dsl/inventory/kept-texts.ts'
import { messageOf } from '../../dsl/util/text.ts'
import { type InventoryFiles, loadInventoryFiles } from './inventory.ts'
import { type CurrentInventory, joinInventory, requireAgreement } from './kept.ts'
import { formerKeys } from './keys.ts'
import { type InventoryLog, inventoryLog } from './log.ts'
import { outageIn } from '../../dsl/util/outage.ts'
import { answered } from '../record/answered.ts'

export interface SharingOptions {
  /** Path of the inventory file or directory. */
  readonly inventory: string
  /** Throws `StoreError` while the audit log cannot be opened. */
  readonly archive: () => Promise<Archive>
  /** If set, the worker continues with the last known changes while the audit log is unavailable. */
  readonly breakGlass?: string | undefined
  readonly say: (line: string) => void
  /** How long to retry a read of the audit log before throwing. Default 10 s. */
  readonly waitMs?: number
}

export interface WorkerInventory extends SharedInventory {
  /**
   * Returns the files merged with changes made by runs. Throws `InputError` if the result is invalid or unavailable.
   */
  load(): Promise<Inventory>
}

/** Creates a worker's inventory. Every call queries the audit log, so a step sees changes made on other workers. */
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
        await answered(log.read())
        return (await notes.isReady()) ? yes : no(prepareAgainMessage(name))
      } catch (error) {
        if (outageIn(error) && breakGlass === undefined)
          throw new ActionError(messageOf(error), { cause: error })
        return unknown(messageOf(error))
      }
    },
    async keep({ before, after, isWritten, ...about }) {
      const at = new Date().toISOString()
      const change = changeBetween(contentOfTexts(before), contentOfTexts(after), { ...about, at })
      try {
        if (isWritten && !(await (await archive()).notes.isReady())) return
        await answered(log.add({ kind: 'change', ...change }))
      } catch (error) {
        const failed = `Could not record in the audit log that ${about.says}. ${messageOf(error)}`
        if (!isWritten || breakGlass === undefined) throw new UnknownOutcomeError(failed, { cause: error })
        say(`${failed} The change exists only in ${path} on this worker. Copy it to all other workers.`)
      }
    },
    async noteWritten(run) {
      try {
        const written = (await current()).present.filter((one) => one.run === run && one.state !== 'own')
        const own = (await archive()).isShared ? {} : { own: path }
        if (written.length > 0) await log.add({ kind: 'arrived', changes: written.map(({ n }) => n), ...own })
      } catch {
        // Safe to ignore: the next read of the files records that they include the change.
      }
    },
  }
}

interface Joined {
  readonly files: InventoryFiles
  readonly kept: readonly KeptChange[]
  readonly result: Promise<CurrentInventory>
}

/** Returns a function that merges the current files and changes, and records which changes the files now include. */
function following(log: InventoryLog, options: SharingOptions): () => Promise<CurrentInventory> {
  const { inventory: path, breakGlass, say, waitMs = 10_000 } = options
  const read = breakGlass === undefined ? () => patiently(log, waitMs) : lastKnown(log, say)
  let last: Joined | undefined
  let before: CurrentInventory | undefined
  let noted: CurrentInventory | undefined
  return async () => {
    // The order matters: a run writes its file before it records having done so.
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
    return 'The inventory conflicts with changes made by runs, so every step will fail. Run `quorate inventory diff` for details.'
  return pending.length === 0
    ? 'The inventory files include all changes made by runs.'
    : `Changes in the audit log that are missing from the inventory files: ${pending.length}. Run \`quorate inventory diff\` to see them.`
}

async function patiently(log: InventoryLog, waitMs: number): Promise<readonly KeptChange[]> {
  for (const endMs = Date.now() + waitMs; ; await sleep(250)) {
    try {
      return await answered(log.read())
    } catch (error) {
      if (Date.now() >= endMs)
        throw new InputError(
          `Could not determine where the members are, because inventory changes are stored in the audit log and it cannot be read. ${messageOf(error)} If you cannot wait, use --local or set QUORATE_AUDIT_BREAK_GLASS on the workers.`,
          { cause: error },
        )
    }
  }
}

/** Falls back to the last known changes, so that steps do not wait while the audit log is unavailable. */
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
          `THE INVENTORY MAY BE OUT OF DATE: ${messageOf(error)} Steps will use the inventory files ${known === undefined ? 'alone' : 'with the last known changes'}.`,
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
