import { accessSync, constants } from 'node:fs'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import { errorCodeOf, messageOf } from '../../dsl/util/text.ts'
import type { Channels } from '../../worker/notifications/channels.ts'
import { secretLocations, tooOpenRemedy, whyTooOpen } from '../../worker/settings/secret-files.ts'
import { seeMessageRemedy, type DoctorFinding, findingsOf } from './finding.ts'
import { pluginOf } from '../../activities/environment.ts'

const { ok, warning, problem, unknown } = findingsOf('keys')

export async function checkKeys(
  environment: NodeJS.ProcessEnv,
  inventory: Inventory | undefined,
  channels: Channels,
): Promise<readonly DoctorFinding[]> {
  // A missing identity file is fine if an SSH agent has the key. The login check covers that.
  const identities = new Set(Object.values(inventory?.hosts ?? {}).map(({ ssh }) => ssh.identity))
  const places = secretLocations(environment, inventory, channels).filter(
    (place) => !identities.has(place) || readError(place) !== 'ENOENT',
  )
  const findings = places.flatMap((place) => checkPlace(place, environment) ?? [])
  for (const cluster of Object.values(inventory?.clusters ?? {}))
    await pluginOf(cluster)
      ?.checkCredentials?.(cluster)
      .catch((error: unknown) => findings.push(problem(messageOf(error), seeMessageRemedy)))
  if (inventory === undefined)
    findings.push(
      unknown('The keys referenced by the inventory were not checked.', 'Fix the inventory first.'),
    )
  return findings.length > 0
    ? findings
    : [ok(`Keys and passwords that are present and private: ${places.length}.`)]
}

function checkPlace(place: string, environment: NodeJS.ProcessEnv): DoctorFinding | undefined {
  if (place.startsWith('env:')) {
    const name = place.slice('env:'.length)
    return environment[name]
      ? undefined
      : problem(`The secret ${name} is not set.`, 'Set it for both the worker and this command.')
  }
  const code = readError(place)
  if (code !== undefined)
    return problem(
      `Cannot read ${place} (${code}).`,
      "Make sure that the file exists and the worker's user can read it, or fix its path.",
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
