/**
 * Reads and edits etcd settings in configuration text. Each setting is identified by its flag name without the leading
 * dashes, such as `initial-cluster`, even if the text uses a variable such as `ETCD_INITIAL_CLUSTER`.
 */

/** New values by flag. null removes the setting. */
export type SettingChanges = Readonly<Record<string, string | null>>

/** A replacement for a range of text. */
export interface SettingsEdit {
  readonly start: number
  readonly end: number
  readonly text: string
}

/** The source of a setting: a command-line flag, an environment variable or etcd's configuration file. */
export type SettingSource = 'flag' | 'variable' | 'file'

/** One occurrence of a setting in the text. */
export interface Slot {
  readonly flag: string
  readonly value: string
  readonly way: SettingSource
  /** True if the value can only be resolved on the host, because it comes from a command or an external variable. */
  readonly open: boolean
  readonly write: (value: string) => SettingsEdit
  readonly drop: SettingsEdit
}

/** A parsed configuration text. */
export interface SettingsText {
  /** If a setting occurs twice, the last slot wins. */
  readonly slots: readonly Slot[]
  /** Adds settings that have no slot yet. */
  readonly add: (missing: readonly Setting[]) => readonly SettingsEdit[]
}

export type Setting = readonly [flag: string, value: string]

export type Found = Pick<Slot, 'value' | 'way' | 'open'>

/** Settings with their sources, by flag. */
export type FoundSettings = ReadonlyMap<string, Found>

/** Setting values, by flag. */
export type SettingValues = ReadonlyMap<string, string>

/** Returns the settings by flag. Empty variables are omitted because etcd ignores them. */
export function settingsOf({ slots }: SettingsText): FoundSettings {
  const last = new Map(slots.map((slot) => [slot.flag, slot]))
  return new Map([...last].filter(([, { way, value }]) => way !== 'variable' || value !== ''))
}

export function valuesOf(found: FoundSettings): SettingValues {
  return new Map([...found].map(([flag, { value }]) => [flag, value]))
}

/** Applies setting changes, preserving all other text byte for byte. */
export function changed(text: string, { slots, add }: SettingsText, changes: SettingChanges): string {
  const present = new Set(slots.map(({ flag }) => flag))
  const missing = Object.entries(changes).filter(
    (change): change is [string, string] => change[1] !== null && !present.has(change[0]),
  )
  const edits = slots.flatMap((slot) => {
    const value = changes[slot.flag]
    if (value === undefined || value === slot.value) return []
    return [value === null ? slot.drop : slot.write(value)]
  })
  return spliced(text, [...edits, ...(missing.length > 0 ? add(missing) : [])])
}

export function spliced(text: string, edits: readonly SettingsEdit[]): string {
  const backwards = edits.toSorted((a, b) => b.start - a.start || b.end - a.end)
  return backwards.reduce(
    (result, edit) => result.slice(0, edit.start) + edit.text + result.slice(edit.end),
    text,
  )
}

/** Returns the environment variable for a flag: `ETCD_INITIAL_CLUSTER` for `initial-cluster`. */
export function variableOf(flag: string): string {
  return `ETCD_${flag.toUpperCase().replaceAll('-', '_')}`
}

/** Returns the flag for an environment variable, or `undefined` if the variable does not belong to etcd. */
export function flagOf(variable: string): string | undefined {
  const [, name] = /^ETCD_([A-Z0-9_]+)$/.exec(variable) ?? []
  return name?.toLowerCase().replaceAll('_', '-')
}
