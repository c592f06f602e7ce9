import type { ConfigText } from './config-texts.ts'
import type { Container, HostScan, Process, Unit } from './host-look.ts'
import { attemptSettings } from '../../config/files/config-file.ts'

/** A unit, container, static pod or service directory that starts etcd. */
export interface EtcdStart {
  /** Its name as used in messages, such as `the unit etcd.service`. */
  readonly from: string
  /** The inventory's `service` value. */
  readonly service: Readonly<Record<string, string>>
  /** The files that may contain settings. Later files override earlier ones. */
  readonly texts: readonly ConfigText[]
  /** The arguments and environment variables of a container. */
  readonly started?: Pick<Process, 'words' | 'variables'>
  /** Pairs of a host directory and the path at which etcd sees it. */
  readonly mounts: Container['mounts']
  /** Returns true if this service started the process. */
  readonly owns: (process: Process) => boolean
}

/** Finds every service on a host that starts etcd, whether or not it is running. */
export function etcdStarts(look: HostScan): readonly EtcdStart[] {
  const units = look.units.flatMap((unit) => unitStart(look, unit) ?? [])
  const wrapped = new Set(units.map(({ container }) => container))
  const containers = look.containers.filter(({ name, words }) => !wrapped.has(name) && words.some(isEtcd))
  return [...podStarts(look), ...containers.map(containerStart), ...runStarts(look), ...units]
}

const isEtcd = (word: string): boolean => /(^|\/)etcd$/.test(word)

function unitStart(look: HostScan, unit: Unit): (EtcdStart & { readonly container?: string }) | undefined {
  const { name, fragment, dropIns, environmentFiles } = unit
  const textOf = (path: string) => look.files.get(path) ?? ''
  const all = [fragment, ...dropIns].map(textOf).join('\n')
  // Kubespray can run etcd from a unit that creates a new container on every start.
  const container = /\brun\s/.test(all)
    ? look.containers.find((each) => each.words.some(isEtcd) && all.includes(`--name=${each.name} `))
    : undefined
  if (container === undefined && attemptSettings('unit', all) === undefined) return undefined
  const withStart = dropIns.findLast((path) => /^\s*ExecStart=\S/m.test(textOf(path))) ?? fragment
  return {
    from: `the unit ${name}`,
    service: { manager: 'systemd', unit: name },
    texts: [
      { format: 'unit', path: withStart, text: all },
      ...environmentFiles.map((path): ConfigText => ({ format: 'environment', path, text: textOf(path) })),
    ],
    mounts: container?.mounts ?? [],
    owns: ({ groups }) =>
      groups.some(
        (group) => group.endsWith(`/${name}`) || (container !== undefined && group.includes(container.id)),
      ),
    ...(container && { container: container.name }),
  }
}

function containerStart({ name, id, words, variables, mounts, compose }: Container): EtcdStart {
  return {
    from: compose === '' ? `the container ${name}` : `the container ${name} from ${compose}`,
    service: { manager: 'docker', container: name },
    texts: [],
    started: { words: words.slice(words.findIndex(isEtcd)), variables },
    mounts,
    owns: ({ groups }) => groups.some((group) => group.includes(id)),
  }
}

/**
 * kubeadm's manifest path, which is the static-pod manager's default. Source: kubeadm,
 * `constants.GetStaticPodFilepath`.
 */
const usualManifest = '/etc/kubernetes/manifests/etcd.yaml'

function podStarts({ manifests }: HostScan): readonly EtcdStart[] {
  return [...manifests].flatMap(([path, text]) => {
    // RKE2 regenerates its manifests.
    if (path.startsWith('/var/lib/rancher/')) return []
    const settings = attemptSettings('manifest', text)
    if (settings === undefined) return []
    const name = settings.get('name')?.value
    const isName = (word: string, at: number, words: readonly string[]) =>
      word === `--name=${name}` || (word === name && words[at - 1] === '--name')
    return {
      from: `the static pod ${path}`,
      service: { manager: 'static-pod', ...(path !== usualManifest && { manifest: path }) },
      texts: [{ format: 'manifest', path, text }],
      mounts: [],
      owns: ({ container, words }) => container && words.some(isName),
    }
  })
}

function runStarts({ runs, real }: HostScan): readonly EtcdStart[] {
  return [...runs].flatMap(([path, text]) => {
    if (attemptSettings('script', text) === undefined) return []
    const directory = path.replace(/\/run$/, '')
    return {
      from: `the service directory ${directory}`,
      service: { manager: 'supervise', directory },
      texts: [{ format: 'script', path, text }],
      mounts: [],
      owns: ({ supervised }) => supervised === directory || supervised === real.get(directory),
    }
  })
}
