import { attempt, InputError } from '../common/failure.ts'
import { clusterNamed } from '../common/look-up.ts'
import type { Environment } from '../engine/action/environment.ts'
import { createReadingContext } from '../engine/execute/reading-context.ts'
import { inspectMembers } from './cluster-inspect.ts'

/** The fields are those of a difference in a cluster of etcd. */
type Finding = Readonly<Record<'where' | 'expected' | 'seen' | 'hint', string>>

/** Asks the members of a cluster of a user's kind how they are, and logs in to its spares. Changes nothing. */
export async function checkOwnKind(environment: Environment, name: string): Promise<readonly Finding[]> {
  const { kind = '', spares } = clusterNamed(await environment.inventory(), name)
  if (!environment.kinds.has(kind)) {
    const hint = 'Set QUORATE_ACTIONS to the directory with its file, and check that with quorate lint.'
    return [
      { where: name, expected: `the kind ${kind}`, seen: 'it is unknown, so nothing was checked', hint },
    ]
  }
  const run = { id: 'inventory-check', key: 'inventory-check', runbook: '', hash: '' }
  const context = await createReadingContext(environment, { run }, new AbortController().signal)
  const callExternalActivity = () =>
    Promise.reject(new InputError('Only a worker can call an activity of other workers.'))
  const { problems } = await inspectMembers(name, { ...context, callExternalActivity })
  const silent = await Promise.all(
    spares.map(async (where) => {
      const asked = await attempt(() => context.host(where).exec({ argv: ['true'], reads: true }))
      const hint = 'Correct address or ssh in the inventory.'
      return 'why' in asked ? [{ where, expected: 'a host that answers', seen: asked.why, hint }] : []
    }),
  )
  return [
    ...problems.map((seen) => ({ where: name, expected: 'a healthy cluster', seen, hint: '' })),
    ...silent.flat(),
  ]
}
