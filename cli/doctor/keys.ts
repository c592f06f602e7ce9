import { accessSync, constants } from 'node:fs'
import { tlsSource } from '../../activities/etcd/client/tls-files.ts'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import { errorCodeOf, messageOf } from '../../dsl/util/text.ts'
import type { Channels } from '../../worker/notifications/channels.ts'
import { secretPlaces, tooOpenRemedy, whyTooOpen } from '../../worker/settings/secret-files.ts'
import { asSaid, type DoctorFinding, findingsOf } from './finding.ts'

const { ok, warning, problem, unknown } = findingsOf('keys')

export async function checkKeys(
  environment: NodeJS.ProcessEnv,
  inventory: Inventory | undefined,
  channels: Channels,
): Promise<readonly DoctorFinding[]> {
  // An agent may have the key of a host. The login shows that.
  const identities = new Set(Object.values(inventory?.hosts ?? {}).map(({ ssh }) => ssh.identity))
  const places = secretPlaces(environment, inventory, channels).filter(
    (place) => !identities.has(place) || readError(place) !== 'ENOENT',
  )
  const findings = places.flatMap((place) => checkPlace(place, environment) ?? [])
  for (const { name, tls } of Object.values(inventory?.clusters ?? {}))
    if (tls)
      await tlsSource(name, tls)().catch((error: unknown) => findings.push(problem(messageOf(error), asSaid)))
  if (inventory === undefined)
    findings.push(unknown('The keys of the inventory were not checked.', 'Mend the inventory first.'))
  return findings.length > 0
    ? findings
    : [ok(`Keys and passwords that are there and private: ${places.length}.`)]
}

function checkPlace(place: string, environment: NodeJS.ProcessEnv): DoctorFinding | undefined {
  if (place.startsWith('env:')) {
    const name = place.slice('env:'.length)
    return environment[name]
      ? undefined
      : problem(`The secret ${name} is not set.`, 'Set it for the worker, and for this command.')
  }
  const code = readError(place)
  if (code !== undefined)
    return problem(
      `${place} cannot be read (${code}).`,
      "Put the secret there for the worker's user, or correct its path.",
    )
  const why = whyTooOpen(place)
  return why === undefined ? undefined : warning(why, tooOpenRemedy)
}

function readError(path: string): string | undefined {
  try {
    accessSync(path, constants.R_OK)
    return undefined
  } catch (error) {
    return errorCodeOf(error)
  }
}
