import type { InventoryCheck } from '../../activities/engine/action/plugin.ts'

/** Describes a difference between the inventory and a host or cluster. */
export const differenceText = ({
  where,
  expected,
  seen,
  hint,
}: InventoryCheck['differences'][number]): string =>
  `${where}: expected ${expected}${/^[A-Z]/.test(seen) ? '.' : ';'} ${hint === '' ? seen : `${seen.replace(/\.$/, '')}. ${hint}`}`
