import type { Precondition } from '../../engine/action/action.ts'
import { checkHostNeeds } from '../../host/inspect/host-needs.ts'

/** Returns a precondition that the given programs are installed on the action's host. */
export const hasPrograms = (...programs: readonly string[]): Precondition<{ readonly host: string }> => ({
  name: 'has-programs',
  requires: `The host has ${programs.join(' and ')}.`,
  inputs: ['host'],
  check: ({ host }, context) => checkHostNeeds(context.host(host), { programs }),
})
