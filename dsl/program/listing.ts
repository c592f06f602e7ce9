import { defined } from '../util/json.ts'
import type { Program } from './program.ts'

export const listings = ['first', 'other', 'diagnosis'] as const

export type Listing = (typeof listings)[number]

/** A program with its position in lists. That position does not affect a run, so it is not part of the hashed program. */
export type ListedProgram = Program & { readonly listed?: Listing; readonly isCustom?: true }

/** `listed` is the key of the runbook's file. */
export const asListed = (
  program: Program,
  { listed, builtIn }: { readonly listed?: Listing; readonly builtIn?: true },
): ListedProgram => ({ ...program, ...defined({ listed }), ...(!builtIn && { isCustom: true }) })
