import { attempt, InputError } from '../common/failure.ts'
import { clusterNamed } from '../common/look-up.ts'
import type { Environment } from '../engine/action/environment.ts'
import { createReadingContext } from '../engine/execute/reading-context.ts'
import { inspectMembers } from './cluster-inspect.ts'

/** A mismatch with the inventory, in the same format as for an etcd cluster. */
type Finding = Readonly<Record<'where' | 'expected' | 'seen' | 'hint', string>>

/** Checks the members of a custom-kind cluster and tests the login to its spares. Changes nothing. */
export async function checkOwnKind(environment: Environment, name: string): Promise<readonly Finding[]> {
  const { kind = '', spares } = clusterNamed(await environment.inventory(), name)
  if (!environment.kinds.has(kind)) {
    const hint = 'Set QUORATE_ACTIONS to the directory that defines the kind, and check it with quorate lint.'
    const seen = 'the kind is unknown, so nothing was checked'
    return [{ where: name, expected: `the kind ${kind}`, seen, hint }]
  }
  const run = { id: 'inventory-check', key: 'inventory-check', runbook: '', hash: '' }
  const context = await createReadingContext(environment, { run }, new AbortController().signal)
  const callExternalActivity = () =>
    Promise.reject(new InputError('External activities can only be called from a worker.'))
  const { problems } = await inspectMembers(name, { ...context, callExternalActivity })
  const silent = await Promise.all(
    spares.map(async (where) => {
      const asked = await attempt(() => context.host(where).exec({ argv: ['true'], reads: true }))
      const hint = 'Correct the address or the ssh settings in the inventory.'
      return 'why' in asked ? [{ where, expected: 'a reachable host', seen: asked.why, hint }] : []
    }),
  )
  return [
    ...problems.map((seen) => ({ where: name, expected: 'a healthy cluster', seen, hint: '' })),
    ...silent.flat(),
  ]
}
