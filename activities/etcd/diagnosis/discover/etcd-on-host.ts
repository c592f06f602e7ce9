import { posix } from 'node:path'
import { movedPath } from '../../config/files/mounts.ts'
import { isTlsPath } from '../../config/files/model-settings.ts'
import { startedWith } from '../../config/files/running-etcd.ts'
import { type ConfigText, mainText } from './config-texts.ts'
import { type EtcdStart, etcdStarts } from './etcd-starts.ts'
import type { HostScan, Process } from './host-look.ts'
import type { Remark, SourcedValue } from './told.ts'
import { attemptSettings } from '../../config/files/config-file.ts'
import type { FoundSettings } from '../../config/formats/settings-text.ts'

/** An etcd instance on a host, running or not. */
export interface EtcdOnHost {
  /** The service that starts it, such as `the unit etcd.service`. */
  readonly from: string
  /** The inventory's `service` value. Empty if the service manager is not recognised. */
  readonly service: EtcdStart['service']
  readonly process?: Process
  readonly dataDir: string | undefined
  /** Its settings, keyed by flag. Paths are host paths, not container paths. */
  readonly settings: ReadonlyMap<string, string>
  /** The values for the inventory, without addresses and ports. */
  readonly layout: readonly SourcedValue[]
  readonly remarks: readonly Omit<Remark, 'where'>[]
  /** Files and directories that still need to be read, as arguments for look-more.sh. */
  readonly wanted: readonly string[]
  /** The product that embeds this etcd and manages its configuration. */
  readonly inside?: 'k3s' | 'RKE2'
}

/** Finds every etcd instance on a host that Quorate could manage. */
export function etcdsOn(look: HostScan): readonly EtcdOnHost[] {
  const starts = etcdStarts(look)
  const running = look.processes.filter(
    ({ name, words }) => name === 'etcd' && !isProxy(words) && !isRancher(words),
  )
  const owned = new Set<Process>()
  const known = starts.map((start) => {
    const process = running.find((each) => !owned.has(each) && start.owns(each))
    if (process) owned.add(process)
    return etcdFrom(look, start, process)
  })
  const others = running.filter((process) => !owned.has(process))
  return [...known, ...others.map((process) => etcdFrom(look, unknownStart(process), process))]
}

/** `etcd gateway` and `etcd grpc-proxy` are not members. */
const isProxy = ([, first]: readonly string[]): boolean => first === 'gateway' || first === 'grpc-proxy'

const isRancher = (words: readonly string[]): boolean =>
  words.some((word) => word.includes('/var/lib/rancher/') || word.endsWith('/server/db/etcd/config'))

function unknownStart({ pid }: Process): EtcdStart {
  return { from: `process ${pid}`, service: {}, texts: [], mounts: [], owns: () => true }
}

function etcdFrom(look: HostScan, start: EtcdStart, process: Process | undefined): EtcdOnHost {
  const seen = new Map(start.mounts.map(([host, inside]) => [inside, host] as const))
  const onHost = (path: string) => movedPath([...seen], posix.resolve(process?.directory || '/', path))
  const started = startedBy(start, process)
  const file = started.get('config-file')?.value ?? writtenIn(start.texts).get('config-file')?.value
  const yaml = file === undefined ? undefined : onHost(file)
  const texts: readonly ConfigText[] =
    yaml === undefined ? start.texts : [{ format: 'yaml', path: yaml, text: look.files.get(yaml) ?? '' }]
  const isPod = start.texts.some(({ format }) => format === 'manifest')
  const all = new Map([...writtenIn(texts), ...(yaml === undefined && !isPod ? started : [])])
  const settings = new Map(
    [...all].map(([flag, { value }]) => [flag, !isPod && isPath(flag) && value ? onHost(value) : value]),
  )
  const { binDir, ...found } = layoutOf({ look, start, process, texts, settings, onHost })
  const paths = { file: yaml, data: found.dataDir, real: binDir }
  const wanted = Object.entries(paths).flatMap(([kind, path]) => (path === undefined ? [] : [kind, path]))
  return { from: start.from, service: start.service, ...(process && { process }), settings, ...found, wanted }
}

const isPath = (flag: string): boolean => flag === 'data-dir' || flag === 'wal-dir' || isTlsPath(flag)

/** Returns the settings that the process was started with or, if etcd is not running, the container's settings. */
function startedBy({ started }: EtcdStart, process: Process | undefined): FoundSettings {
  const from = process ?? started
  return from ? startedWith(from.words.slice(1), from.variables) : new Map()
}

/** Returns the settings in configuration files, omitting values that can only be resolved on the host. */
function writtenIn(texts: readonly ConfigText[]): FoundSettings {
  const all = texts.flatMap(({ format, text }) => [...(attemptSettings(format, text) ?? [])])
  // A flag overrides an environment variable, regardless of which file sets each.
  const ranked = all.toSorted(
    ([, one], [, other]) => Number(one.way === 'flag') - Number(other.way === 'flag'),
  )
  return new Map(ranked.filter(([, { open }]) => !open))
}

interface Laid {
  readonly look: HostScan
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
  const config = service['manager'] === 'static-pod' ? undefined : mainText(texts)
  const programs = programsOf(laid)
  const layout: readonly SourcedValue[] = [
    ...(Object.keys(service).length === 0 ? [] : [{ key: 'service', value: service, from }]),
    ...(config ? [{ key: 'config', value: { format: config.format, path: config.path }, from }] : []),
    ...(dataDir === undefined ? [] : [{ key: 'dataDir', value: dataDir, from: sourceOf('data-dir') }]),
    ...(walDir ? [{ key: 'walDir', value: walDir, from: sourceOf('wal-dir') }] : []),
    ...(programs?.told ?? []),
  ]
  const remarks = remarksOf(laid, config !== undefined, programs !== undefined)
  return { layout, dataDir, binDir: programs?.binDir, remarks }
}

/** Finds the directory of the etcd binaries, which may be a symlink to a versioned directory. */
function programsOf({ look, start, process }: Laid) {
  // On hosts with static pods, a run installs the binaries.
  if (start.service['manager'] === 'static-pod') return undefined
  const inContainer = process?.container === true || start.service['manager'] === 'docker'
  const [, own] = /^(\/.*)\/etcd$/.exec((!inContainer && process?.words[0]) || '') ?? []
  const text = start.texts.map((each) => each.text).join('\n')
  const [, written] =
    /(?:^\s*ExecStart=[-@:+!|]*(?:\S*sh -c ["'](?:\w+=\S* |exec )*)?|^\s*exec\s(?:.*\s)?)(\/\S+)\/etcd(?=[\s"']|$)/m.exec(
      text,
    ) ?? []
  const [usual] = look.programs
  const binDir = own ?? written ?? usual
  if (binDir === undefined) return undefined
  const from = own !== undefined ? 'the running etcd' : written !== undefined ? start.from : 'its etcdctl'
  const [, versionsDir] = /^(\/.+)\/v?\d+\.\d+[^/]*$/.exec(look.real.get(binDir) ?? '') ?? []
  const isLink = versionsDir !== undefined && look.real.get(binDir) !== binDir
  const told = [
    { key: 'binDir', value: binDir, from },
    ...(isLink ? [{ key: 'versionsDir', value: versionsDir, from: `the symlink ${binDir}` }] : []),
  ]
  return { binDir, told }
}

function remarksOf({ start, process }: Laid, hasConfig: boolean, hasPrograms: boolean) {
  const manager = start.service['manager']
  // An empty working directory means missing permissions: only the process's owner and root can read it.
  if (process?.directory === '') return [notAllowed]
  return [
    manager === undefined && {
      seen: `etcd is running as ${start.from} but was not started by a supported service manager`,
      hint: 'Add its start, stop, status, enable and disable commands to the inventory under etcd.service (docs/reference/inventory.md).',
    },
    manager === 'docker' &&
      !hasConfig && {
        seen: `${start.from} is configured with arguments or environment variables instead of a file`,
        hint: 'Quorate can inspect it, back it up and restart it. To change its configuration or move members, pass the container a file with --config-file and specify that file under etcd.config.',
      },
    !hasPrograms && manager !== 'static-pod' && noEtcdctl,
  ].filter((remark) => remark !== false)
}

const noEtcdctl = {
  seen: 'etcdctl was not found on the host',
  hint: 'Backups require etcdctl. Install it on the host and set etcd.binDir to its directory.',
}

const notAllowed = {
  seen: 'this user is not allowed to inspect etcd, so the results are incomplete',
  hint: 'Log in as root or give the user sudo access, then run discovery again. If sudo needs a password, use --sudo-password.',
}
