import type { InventoryCheck } from '../../activities/engine/action/plugin.ts'

/** Describes a difference between the inventory and a host or cluster. */
export const differenceText = ({
  where,
  expected,
  seen,
  hint,
}: InventoryCheck['differences'][number]): string =>
  `${where}: expected ${expected}; ${hint === '' ? seen : `${seen.replace(/\.$/, '')}. ${hint}`}`
