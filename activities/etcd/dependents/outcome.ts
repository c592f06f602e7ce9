import { z } from 'zod'
import { ActionError, isHostFailure } from '../../common/failure.ts'
import { combinedFailure } from '../host/combined-failure.ts'

const changeOnHost = z.strictObject({
  host: z.string().describe('The host'),
  path: z.string().describe('The file'),
  changed: z.boolean().describe('The file was changed'),
  note: z.string().describe('More information as a sentence, or ""'),
})

export const afterOutput = z.strictObject({
  changed: z.boolean().describe('At least one file was changed'),
  notConfigured: z
    .boolean()
    .describe('The inventory has nothing for this action, so the step is shown as not needed'),
  hosts: z.array(changeOnHost).describe('The files in the inventory, in the same order'),
})

/** What all actions share that run after a change of the membership. */
export const afterChange = {
  effect: 'change' as const,
  subject: ['cluster'],
  input: z.strictObject({ cluster: z.string().describe('The cluster whose membership has changed') }),
  output: afterOutput,
  example: { cluster: 'demo' },
}

export type ChangeOnHost = z.output<typeof changeOnHost>

export function outcome(hosts: ChangeOnHost[]): z.output<typeof afterOutput> {
  return { changed: hosts.some(({ changed }) => changed), notConfigured: false, hosts }
}

export const notConfigured: z.output<typeof afterOutput> = { changed: false, notConfigured: true, hosts: [] }

/** A failure that the same change would cause on the other hosts too. */
export class ErrorForAllHosts extends ActionError {}

/**
 * Does something for each item, one after another. An expected error does not stop the others: all such errors are thrown
 * together at the end. `ErrorForAllHosts` and unexpected errors stop it at once.
 */
export async function forEachOf<Item>(
  items: readonly Item[],
  work: (item: Item) => Promise<ChangeOnHost>,
): Promise<ChangeOnHost[]> {
  const done: ChangeOnHost[] = []
  const failures: Error[] = []
  for (const item of items) {
    try {
      done.push(await work(item))
    } catch (error) {
      if (!isHostFailure(error) || error instanceof ErrorForAllHosts) throw error
      failures.push(error)
    }
  }
  if (failures.length === 0) return done
  const others = done.map(({ host, path }) => `${path} on ${host}`).join(', ')
  throw combinedFailure(failures, others && ` Done: ${others}.`)
}
