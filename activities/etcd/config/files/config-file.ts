import { ActionError } from '../../../common/failure.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { environmentSettings, sourcedSettings } from '../formats/environment-file.ts'
import { scriptSettings } from '../formats/script-settings.ts'
import {
  changed,
  type SettingChanges,
  settingsOf,
  type SettingsText,
  valuesOf,
  type SettingValues,
  type FoundSettings,
} from '../formats/settings-text.ts'
import { manifestFunctions } from './manifest-place.ts'
import { withPodSettings } from './pod-edit.ts'
import { podSettings } from './static-pod.ts'
import { unitSettings } from '../formats/unit-settings.ts'
import { withYamlSettings, yamlSettings } from '../formats/yaml-settings.ts'
import { isManifest, notWritten } from '../../access/managers/is-manifest.ts'
import { serviceManager } from '../../access/managers/manager.ts'
import { askScript } from '../../access/host/ask.ts'
import type { EtcdConfig, EtcdLayout } from '../../../../dsl/etcd/layout.ts'

/**
 * The format of a configuration file. An environment file is `sourced` if a shell reads it instead of systemd. In every
 * format, settings are named after etcd's flags without the leading dashes, booleans are `true` or `false`, and
 * durations use Go syntax.
 */
export type Format = EtcdConfig['format'] | 'sourced'

/**
 * Reads a host's configuration file, or returns `undefined` if there is none. For a static pod, this is the manifest
 * that etcd will use at its next start.
 */
export async function readConfig(
  host: RemoteHost,
  { config }: Pick<EtcdLayout, 'config'>,
): Promise<string | undefined> {
  const script = config.format === 'manifest' ? readNext : '[ -e "$1" ] || exit 44; cat -- "$1"'
  const { code, stdout, stderr } = await askScript(host, script, [config.path])
  if (code === 44) return undefined
  if (code !== 0) throw new ActionError(`Could not read ${config.path} on ${host.name}: ${stderr.trim()}.`)
  return stdout
}

const readNext = `${manifestFunctions}
file=$(starts_from); [ -f "$file" ] || exit 44; cat "$file"`

/** Detects a file's format. systemd ignores `export` lines, so a file that contains them must be read by a shell. */
export function formatOf({ config, service }: Pick<EtcdLayout, 'config' | 'service'>, text: string): Format {
  if (config.format !== 'environment') return config.format
  return serviceManager(service).parsesVariables && !/^\s*export\s/m.test(text) ? 'environment' : 'sourced'
}

/**
 * Parses the settings in a file's text. Throws `ActionError` if the text is in a different format or does not start
 * etcd.
 */
export function settingsIn(format: Format, text: string): SettingValues {
  return valuesOf(settingsFound(format, text))
}

/**
 * Parses the settings in a file's text, with their sources. `specifiers` holds the host's values for unit specifiers
 * such as `%H`.
 */
export function settingsFound(
  format: Format,
  text: string,
  specifiers?: ReadonlyMap<string, string>,
): FoundSettings {
  if (format === 'manifest' || isManifest(text)) return podSettings(text)
  if (format === 'yaml') return yamlSettings(text)
  return settingsOf(format === 'unit' ? unitSettings(text, specifiers) : readers[format](text))
}

/** Parses the settings in a file's text. Returns `undefined` if the file does not start etcd or cannot be parsed. */
export const attemptSettings = (format: Format, text: string): FoundSettings | undefined =>
  ifParsed(() => settingsFound(format, text))

/** Returns `undefined` if the parsed text does not start etcd or is invalid. */
export function ifParsed<Value>(parse: () => Value): Value | undefined {
  try {
    return parse()
  } catch (error) {
    if (error instanceof ActionError) return undefined
    throw error
  }
}

/**
 * Changes settings in a file's text, or removes those set to null. Everything else is preserved byte for byte,
 * including settings that already have the wanted value. Throws `ActionError` if a setting cannot be changed.
 */
export function withSettings(format: Format, text: string, changes: SettingChanges): string {
  if (isManifest(text) && format !== 'manifest') throw new ActionError(notWritten)
  const elsewhere = format === 'yaml' ? undefined : settingsIn(format, text).get('config-file')
  if (elsewhere)
    throw new ActionError(
      `This file makes etcd read its entire configuration from ${elsewhere}, so settings here have no effect. Point "config" at that file in the inventory.`,
    )
  const edited = withChanges(format, text, changes)
  const [before, after] = [settingsIn(format, text), settingsIn(format, edited)]
  const flags = new Set([...before.keys(), ...after.keys(), ...Object.keys(changes)])
  for (const flag of flags) {
    const wanted = flag in changes ? (changes[flag] ?? undefined) : before.get(flag)
    if ((after.get(flag) ?? '') === (wanted ?? '')) continue
    throw new ActionError(
      `${flag} cannot be edited in its current form. Rewrite it as a separate flag or variable first.`,
    )
  }
  return edited
}

function withChanges(format: Format, text: string, changes: SettingChanges): string {
  if (format === 'yaml') return withYamlSettings(text, changes)
  return format === 'manifest'
    ? withPodSettings(text, changes)
    : changed(text, readers[format](text), changes)
}

const readers: Readonly<Record<Exclude<Format, 'yaml' | 'manifest'>, (text: string) => SettingsText>> = {
  environment: environmentSettings,
  sourced: sourcedSettings,
  unit: unitSettings,
  script: scriptSettings,
}

/** Runs `read` and prefixes the message of any `ActionError` with the file and host. */
export function naming<Value>(
  { name }: RemoteHost,
  { config }: Pick<EtcdLayout, 'config'>,
  read: () => Value,
): Value {
  try {
    return read()
  } catch (error) {
    if (!(error instanceof ActionError)) throw error
    throw new ActionError(`${config.path} on ${name}: ${error.message}`, { cause: error })
  }
}
