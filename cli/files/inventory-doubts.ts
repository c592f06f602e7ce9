import type { InventoryDoubt } from '../../worker/inventory/doubts.ts'
import type { CurrentInventory } from '../../worker/inventory/kept.ts'
import { plainLine, type Terminal } from '../view/terminal.ts'

/** Asks the members about the changes that the files lack, and prints any doubts on stderr. */
export async function reportDoubts(
  current: CurrentInventory,
  terminal: Terminal,
  { onlyContradicted = false } = {},
): Promise<readonly InventoryDoubt[]> {
  if (current.pending.length === 0) return []
  const { findDoubts } = await import('../../worker/inventory/doubts.ts')
  const doubts = (await findDoubts(current)).filter(
    ({ isContradicted }) => isContradicted || !onlyContradicted,
  )
  for (const { message, remedy } of doubts) terminal.err(plainLine(`${message} ${remedy}`))
  return doubts
}
