import { existsSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { parseEnv } from 'node:util'
import { requireIntact, readTextSync } from '../activities/common/text-file.ts'
import { errorCodeOf, messageOf } from '../dsl/util/text.ts'
import { type Flags, setting, UsageError } from './command.ts'

/** The directory in which the services of `quorate install` find their files. */
export const installRoot = '/etc/quorate'

export const settingsFileOf = (service: string, root = installRoot): string =>
  `${root}/${service}/settings.env`

/** Reads NAME=VALUE lines. A value that starts with `./` is a path next to the file. Throws `UsageError`. */
export function readVariablesFile(file: string): Readonly<Record<string, string>> {
  try {
    const text = readTextSync(file)
    // Invalid bytes in a comment do no harm.
    requireIntact(text.replaceAll('\uFFFD', ''))
    const entries = Object.entries(parseEnv(text)).map(
      ([name, value]) => [name, requireIntact(String(value))] as const,
    )
    return Object.fromEntries(
      entries.map(([name, value]) => [name, value.startsWith('./') ? resolve(dirname(file), value) : value]),
    )
  } catch (error) {
    throw new UsageError(`Cannot read the settings in ${file}: ${errorCodeOf(error) || messageOf(error)}.`)
  }
}

/** Adds the settings of QUORATE_SETTINGS that are not set. On an installation's host, root needs no settings. */
export function applySettings(environment: NodeJS.ProcessEnv, command: string, flags: Flags): void {
  const isConfigured =
    flags.on('local') ||
    ['TEMPORAL_ADDRESS', 'TEMPORAL_PROFILE', 'QUORATE_AUDIT', 'QUORATE_HOME', 'QUORATE_INVENTORY'].some(
      (name) => setting(environment, name),
    )
  const [service] = Object.entries(administering).find(([, commands]) => commands.test(command)) ?? []
  const installed =
    service && !isConfigured && existsSync(settingsFileOf(service)) ? settingsFileOf(service) : undefined
  const file = setting(environment, 'QUORATE_SETTINGS') ?? installed
  if (file === undefined) return
  for (const [name, value] of Object.entries(readVariablesFile(file))) environment[name] ||= value
}

/** By service: the commands that use its settings. */
const administering = {
  worker: /^(doctor|backups|inventory (diff|forget)|policy (check|adopt))$/,
  chat: /^chatops (enrol|people|forget|refused)$/,
  scheduler: /^(audit (list|show|report|verify|export)|(install |un)?schedules?|runs|show|watch)$/,
}
