import { formatOf, ifParsed, settingsFound } from '../../config/files/config-file.ts'
import { processSettings } from '../../config/files/running-etcd.ts'
import { environmentSettings } from '../../config/formats/environment-file.ts'
import { scriptSettings } from '../../config/formats/script-settings.ts'
import type { Found, SettingChanges, FoundSettings } from '../../config/formats/settings-text.ts'
import { unitSettings } from '../../config/formats/unit-settings.ts'
import { serviceManager } from '../../access/managers/manager.ts'
import type { SourceText, StartSources } from '../../config/files/start-sources.ts'
import type { EtcdLayout } from '../../../../dsl/etcd/layout.ts'

/** A setting, with the file or other source that defines it. */
export interface Placed extends Found {
  readonly flag: string
  readonly where: string
  /** Set if the run has not yet written the setting to that source. */
  readonly isPlanned?: true
}

/** The settings that etcd gets at its next start. */
export interface NextSettings {
  readonly byFlag: ReadonlyMap<string, Placed>
  /** Flags in the unit that are also set by an environment variable. */
  readonly twice: readonly (readonly [flag: Placed, variable: Placed])[]
  /** True if there is no wrapper script, so a setting that is missing from the files is definitely unset. */
  readonly complete: boolean
  /** True if etcd is started through a program that gives it a different root directory. */
  readonly inContainer: boolean
}

/**
 * Combines the configuration file with the other configuration sources. `changes` are applied to the file first.
 * `isNew` means that the text has not been written yet. Throws `ActionError` if the file cannot be parsed.
 */
export function nextSettings(
  layout: Pick<EtcdLayout, 'config' | 'service'>,
  text: string | undefined,
  { texts, unit }: Pick<StartSources, 'texts' | 'unit'>,
  { changes = {}, isNew = false }: { readonly changes?: SettingChanges; readonly isNew?: boolean } = {},
): NextSettings {
  const { path, format } = layout.config
  const written = text === undefined ? [] : placed(settingsFound(formatOf(layout, text), text), path)
  const own = withChanges(written, changes, layout.config)
  const inUnit = texts.filter(({ kind }) => kind === 'unit').flatMap(unitSlots)
  const isOwn = ({ where }: { readonly where: string }) => where === path
  const sourced = texts.flatMap((source) =>
    isOwn(source) ? [...settingsIn(source).filter(({ value }) => value === ''), ...own] : settingsIn(source),
  )
  // A drop-in may override the command in the main unit file, so only the changes to that file count.
  const all = texts.some(isOwn)
    ? sourced
    : inUnit.some(isOwn) && !isNew
      ? [
          ...sourced.filter((each) => !(isOwn(each) && each.flag in changes)),
          ...own.filter(({ flag }) => flag in changes),
        ]
      : [...sourced.filter((each) => !isOwn(each)), ...own]
  const byWay = (way: Found['way']) =>
    new Map(all.filter((each) => each.way === way).map((each) => [each.flag, each]))
  const flags = byWay('flag')
  const variables = new Map([...byWay('variable')].filter(([, { value }]) => value !== ''))
  const scripts = texts.filter(({ kind }) => kind === 'script').map((script) => script.text)
  const command = unit.get('ExecStart') ?? ''
  const direct = /^\{ path=(\S*\/)?etcd ;/.test(command) && scripts.length === 0
  const ownFile = byWay('file')
  const given = new Map([...variables, ...flags])
  return {
    // etcd ignores flags and variables if it has a configuration file.
    byFlag: format === 'yaml' && given.has('config-file') ? ownFile : new Map([...given, ...ownFile]),
    twice: [...flags.values()].flatMap((flag) => {
      const variable = variables.get(flag.flag)
      const certain =
        direct && format !== 'yaml' && inUnit.some((each) => each.flag === flag.flag && each.way === 'flag')
      return variable && certain ? [[flag, variable] as const] : []
    }),
    complete: direct || format === 'yaml' || format === 'manifest',
    inContainer:
      serviceManager(layout.service).mounts !== undefined ||
      ['RootDirectory', 'RootImage', 'BindPaths', 'BindReadOnlyPaths'].some((name) => unit.get(name)) ||
      [command, ...scripts].some((each) => containerTools.test(withoutComments(each))),
  }
}

/** Container tools, plus other tools that a script can delegate the start to. Quorate cannot see what they run. */
const containerTools =
  /\b(docker|podman|nerdctl|ctr|crictl|rkt|runc|chroot|unshare|bwrap|systemctl|systemd-run|snap)\b/

const placedAt = (where: string, { flag, value, way, open }: Omit<Placed, 'where'>): Placed => ({
  flag,
  value,
  way,
  open,
  where,
})

function placed(found: FoundSettings, where: string): readonly Placed[] {
  return [...found].map(([flag, setting]) => placedAt(where, { ...setting, flag }))
}

function withChanges(
  settings: readonly Placed[],
  changes: SettingChanges,
  { path, format }: EtcdLayout['config'],
): readonly Placed[] {
  const way = format === 'yaml' ? 'file' : format === 'environment' ? 'variable' : 'flag'
  const added = Object.entries(changes).flatMap(([flag, value]) => {
    const former = settings.find((each) => each.flag === flag)
    return value === null
      ? []
      : [{ flag, value, way: former?.way ?? way, open: false, where: path, isPlanned: true as const }]
  })
  return [...settings.filter(({ flag }) => !(flag in changes)), ...added]
}

function settingsIn(source: SourceText): readonly Placed[] {
  const { kind, where, text } = source
  switch (kind) {
    case 'words':
      return placed(processSettings(text) ?? new Map(), where)
    case 'variables':
      return environmentSettings(text).slots.map((slot) => placedAt(where, slot))
    case 'unit':
      return unitSlots(source)
    case 'script':
      return wrapperSettings(source)
  }
}

/** Parses `systemctl cat` output, where a comment names each file. A unit that starts a wrapper still has variables. */
function unitSlots({ where, text }: SourceText): readonly Placed[] {
  const files = [...text.matchAll(/^# (\/\S+\.(?:service|conf))$/gm)]
  const fileAt = (offset: number) => files.findLast(({ index }) => index <= offset)?.[1] ?? where
  const parsed = ifParsed(() => unitSettings(text))
  const { slots = [] } = parsed ?? ifParsed(() => unitSettings(`${text}\n[Service]\nExecStart=/etcd\n`)) ?? {}
  const command =
    text
      .replaceAll('\\\n', ' ')
      .split(/^ExecStart=\s*$/m)
      .at(-1)
      ?.match(/^ExecStart=.*/gm)
      ?.join('\n') ?? ''
  return [
    ...slots.map((slot) => placedAt(fileAt(slot.drop.start), slot)),
    ...(parsed ? [] : forcedIn(command, where)),
  ]
}

/** Parses a script that the inventory does not list as configuration. Skips conditional parts, which may not run. */
function wrapperSettings({ where, text }: SourceText): readonly Placed[] {
  const plain = withoutComments(text).replace(
    /^[ \t]*(?:if\b[^]*?\bfi|case\b[^]*?\besac)\b|(?:&&|\|\|).*/gm,
    '',
  )
  const { slots = [] } = ifParsed(() => scriptSettings(plain)) ?? {}
  const flags = slots.filter(({ way }) => way === 'flag')
  return [...flags.map((slot) => placedAt(where, slot)), ...forcedIn(plain, where)]
}

function forcedIn(text: string, where: string): readonly Placed[] {
  const forced =
    /(?<![\w-])--?force-new-cluster(?![\w=-])|(?:-force-new-cluster|ETCD_FORCE_NEW_CLUSTER)=["']?(?:1|t|true)\b/i
  return forced.test(text)
    ? [{ flag: 'force-new-cluster', value: 'true', way: 'flag', open: false, where }]
    : []
}

const withoutComments = (text: string): string => text.replace(/(^|[ \t])#.*/gm, '')
