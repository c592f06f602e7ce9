import { posix } from 'node:path'
import { movedPath } from '../config/mounts.ts'
import { isTlsPath } from '../config/model-settings.ts'
import { startedWith } from '../config/running-etcd.ts'
import { type ConfigText, mainText, type FoundSettings } from './config-texts.ts'
import { type EtcdStart, etcdStarts } from './etcd-starts.ts'
import type { HostLook, Process } from './host-look.ts'
import type { Remark, Told } from './told.ts'
import { attemptSettings } from '../config/config-file.ts'

/** An etcd on a host, running or not. */
export interface EtcdOnHost {
  /** The service that starts it, such as `the unit etcd.service`. */
  readonly from: string
  /** `service` of the inventory; empty if it is of no known kind. */
  readonly service: EtcdStart['service']
  readonly process?: Process
  readonly dataDir: string | undefined
  /** Its settings by flag. Paths are those of the host. */
  readonly settings: ReadonlyMap<string, string>
  /** The values for the inventory, without addresses and ports. */
  readonly layout: readonly Told[]
  readonly remarks: readonly Omit<Remark, 'where'>[]
  /** Files and directories that have to be read first: pairs for `moreScript`. */
  readonly wanted: readonly Wanted[]
  /** The product that has etcd inside, and changes its configuration itself. */
  readonly inside?: 'k3s' | 'RKE2'
}

/** Something to read on a host, for `moreScript`. */
export type Wanted = readonly [kind: 'file' | 'real' | 'data' | 'certificates', path: string]

/** Finds every etcd on a host that Quorate could run itself. Pure. */
export function etcdsOn(look: HostLook): readonly EtcdOnHost[] {
  const starts = etcdStarts(look)
  const running = look.processes.filter(
    ({ name, words }) => name === 'etcd' && !isProxy(words) && !isRancher(words),
  )
  const owned = new Set<Process>()
  const known = starts.flatMap((start) => {
    const process = running.find((each) => !owned.has(each) && start.owns(each))
    if (process) owned.add(process)
    return [etcdFrom(look, start, process)]
  })
  const others = running.filter((process) => !owned.has(process))
  return [...known, ...others.map((process) => etcdFrom(look, unknownStart(process), process))]
}

/** `etcd gateway` and `etcd grpc-proxy` are no members. */
const isProxy = ([, first]: readonly string[]): boolean => first === 'gateway' || first === 'grpc-proxy'

const isRancher = (words: readonly string[]): boolean =>
  words.some((word) => word.includes('/var/lib/rancher/'))

function unknownStart({ pid }: Process): EtcdStart {
  return { from: `process ${pid}`, service: {}, texts: [], mounts: [], owns: () => true }
}

function etcdFrom(look: HostLook, start: EtcdStart, process: Process | undefined): EtcdOnHost {
  const seen = new Map(start.mounts.map(([host, inside]) => [inside, host] as const))
  const onHost = (path: string) => movedPath([...seen], posix.resolve(process?.directory || '/', path))
  const started = startedBy(start, process)
  const file = started.get('config-file')?.value ?? writtenIn(start.texts).get('config-file')?.value
  const yaml = file === undefined ? undefined : onHost(file)
  const texts: readonly ConfigText[] =
    yaml === undefined ? start.texts : [{ format: 'yaml', path: yaml, text: look.files.get(yaml) ?? '' }]
  const all = new Map([...writtenIn(texts), ...(yaml === undefined ? started : [])])
  const isPod = start.texts.some(({ format }) => format === 'manifest')
  const settings = new Map(
    [...(isPod ? writtenIn(texts) : all)].map(([flag, { value }]) => [
      flag,
      !isPod && isPath(flag) && value !== '' ? onHost(value) : value,
    ]),
  )
  const { binDir, ...found } = layoutOf({ look, start, process, texts, settings, onHost })
  const asked = [
    ['file', yaml],
    ['data', found.dataDir],
    ['real', binDir],
  ] as const
  const wanted = asked.flatMap(([kind, path]): Wanted[] => (path === undefined ? [] : [[kind, path]]))
  return { from: start.from, service: start.service, ...(process && { process }), settings, ...found, wanted }
}

const isPath = (flag: string): boolean => flag === 'data-dir' || flag === 'wal-dir' || isTlsPath(flag)

/** Returns what the process was started with. Without one, that is what its container would be started with. */
function startedBy({ started }: EtcdStart, process: Process | undefined): FoundSettings {
  const from = process ?? started
  return from ? startedWith(from.words.slice(1), from.variables) : new Map()
}

/** Returns the settings in texts, without values that only the host knows. */
function writtenIn(texts: readonly ConfigText[]): FoundSettings {
  const all = texts.flatMap(({ format, text }) => [...(attemptSettings(format, text) ?? [])])
  // A flag wins over a variable, wherever each of them is written.
  const ranked = all.toSorted(
    ([, one], [, other]) => Number(one.way === 'flag') - Number(other.way === 'flag'),
  )
  return new Map(ranked.filter(([, { open }]) => !open))
}

interface Laid {
  readonly look: HostLook
  readonly start: EtcdStart
  readonly process: Process | undefined
  readonly texts: readonly ConfigText[]
  readonly settings: ReadonlyMap<string, string>
  readonly onHost: (path: string) => string
}

function layoutOf(laid: Laid) {
  const { start, process, texts, settings, onHost } = laid
  const { from, service } = start
  const name = settings.get('name') ?? 'default'
  const sourceOf = (flag: string): string =>
    texts.findLast(({ format, text }) => attemptSettings(format, text)?.get(flag)?.open === false)?.path ??
    (process ? 'the running etcd' : from)
  const walDir = settings.get('wal-dir')
  const dataDir = settings.get('data-dir') ?? (process?.directory ? onHost(`${name}.etcd`) : undefined)
  const config = configOf(laid)
  const programs = programsOf(laid)
  const layout: readonly Told[] = [
    ...(Object.keys(service).length === 0 ? [] : [{ key: 'service', value: service, from }]),
    ...(config ? [{ key: 'config', value: config, from }] : []),
    ...(dataDir === undefined ? [] : [{ key: 'dataDir', value: dataDir, from: sourceOf('data-dir') }]),
    ...(walDir ? [{ key: 'walDir', value: walDir, from: sourceOf('wal-dir') }] : []),
    ...(programs?.told ?? []),
  ]
  const remarks = remarksOf(laid, config !== undefined, programs !== undefined)
  return { layout, dataDir, binDir: programs?.binDir, remarks }
}

function configOf({ start: { service }, texts }: Laid) {
  if (service['manager'] === 'static-pod') return undefined
  const main = mainText(texts)
  return main && { format: main.format, path: main.path }
}

/** Finds the directory of etcd's programs. It may be a link to the directory of one version. */
function programsOf({ look, start, process }: Laid) {
  // A run brings the programs to hosts with static pods.
  if (start.service['manager'] === 'static-pod') return undefined
  const inContainer = process?.container === true || start.service['manager'] === 'docker'
  const [, own] = /^(\/.*)\/etcd$/.exec((!inContainer && process?.words[0]) || '') ?? []
  const text = start.texts.map((each) => each.text).join('\n')
  const [, written] =
    /(?:^\s*ExecStart=[-@:+!|]*|^\s*exec\s(?:.*\s)?)(\/\S+)\/etcd(?=[\s"']|$)/m.exec(text) ?? []
  const [usual] = look.programs
  const binDir = own ?? written ?? usual
  if (binDir === undefined) return undefined
  const from = own !== undefined ? 'the running etcd' : written !== undefined ? start.from : 'its etcdctl'
  const [, versionsDir] = /^(\/.+)\/v?\d+\.\d+[^/]*$/.exec(look.real.get(binDir) ?? '') ?? []
  const isLink = versionsDir !== undefined && look.real.get(binDir) !== binDir
  const told = [
    { key: 'binDir', value: binDir, from },
    ...(isLink ? [{ key: 'versionsDir', value: versionsDir, from: `the link ${binDir}` }] : []),
  ]
  return { binDir, told }
}

function remarksOf({ start, process }: Laid, hasConfig: boolean, hasPrograms: boolean) {
  const manager = start.service['manager']
  // Every process has a working directory, but only its user and root may see it.
  if (process?.directory === '')
    return [
      {
        seen: 'this user may not look at etcd, so what was found is not complete',
        hint: 'Log in as root, or let the user run sudo. Name its password with --sudo-password, and discover again.',
      },
    ]
  return [
    manager === undefined && {
      seen: `etcd runs as ${start.from}, and no service manager that Quorate knows has started it`,
      hint: 'Write the commands that control it into the inventory: etcd.service with start, stop, status, enable and disable (docs/operate.md).',
    },
    manager === 'docker' &&
      !hasConfig && {
        seen: `${start.from} gets its settings as arguments or variables, not from a file`,
        hint: 'Quorate can look at it, back it up and restart it. To change settings or move members, give the container a file with --config-file, and name it under etcd.config.',
      },
    !hasPrograms && manager !== 'static-pod' && noEtcdctl,
  ].filter((remark) => remark !== false)
}

export const noEtcdctl = {
  seen: 'there is no etcdctl on the host',
  hint: 'Backups need it: install etcdctl there, and name its directory as etcd.binDir.',
}
