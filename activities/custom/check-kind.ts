import { attempt, InputError } from '../common/failure.ts'
import { clusterNamed } from '../common/look-up.ts'
import type { Environment } from '../engine/action/environment.ts'
import { createReadingContext } from '../engine/execute/reading-context.ts'
import type { InventoryCheck } from '../engine/action/plugin.ts'
import { kindOf } from '../engine/execute/kind-of.ts'

/** Checks the members of a custom-kind cluster and tests the login to its spares. Changes nothing. */
export async function checkOwnKind(environment: Environment, name: string): Promise<InventoryCheck> {
  const cluster = clusterNamed(await environment.inventory(), name)
  const { kind = '', spares } = cluster
  if (!environment.kinds().has(kind)) {
    const hint = 'Set QUORATE_ACTIONS to the directory that defines the kind, and check it with quorate lint.'
    const seen = 'the kind is unknown, so nothing was checked'
    return { differences: [{ where: name, expected: `the kind ${kind}`, seen, hint }], unknown: [] }
  }
  const run = { id: 'inventory-check', key: 'inventory-check', runbook: '', hash: '' }
  const context = await createReadingContext(environment, { run }, new AbortController().signal)
  const callExternalActivity = () =>
    Promise.reject(new InputError('External activities can only be called from a worker.'))
  const { findings, unknown } = await kindOf(environment, context.inventory, name).diagnose(
    { ...context, callExternalActivity },
    cluster,
    false,
  )
  const silent = await Promise.all(
    spares.map(async (where) => {
      const asked = await attempt(() => context.host(where).exec({ argv: ['true'], reads: true }))
      const hint = 'Correct the address or the ssh settings in the inventory.'
      return 'why' in asked ? [{ where, expected: 'a reachable host', seen: asked.why, hint }] : []
    }),
  )
  const urgent = findings
    .filter(({ severity }) => severity === 'urgent')
    .map((one) => ({ ...one, where: name, expected: 'a healthy cluster', seen: one.message, hint: '' }))
  return { differences: [...urgent, ...silent.flat()], unknown }
}
