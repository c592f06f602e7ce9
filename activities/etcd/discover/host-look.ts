/** The parsed output of look.sh and look-more.sh from one host. */
export interface HostScan {
  readonly addresses: readonly string[]
  readonly processes: readonly Process[]
  readonly units: readonly Unit[]
  readonly containers: readonly Container[]
  /** Manifests of static pods that mention etcd, by path. */
  readonly manifests: ReadonlyMap<string, string>
  /** The `run` scripts of service directories that mention etcd, by path. */
  readonly runs: ReadonlyMap<string, string>
  /** The configuration that k3s or RKE2 generates for etcd, by path. */
  readonly rancher: ReadonlyMap<string, string>
  /** The section and server lines of HAProxy's configuration files, by path. */
  readonly haproxy: ReadonlyMap<string, string>
  /** Directories that contain etcdctl. */
  readonly programs: readonly string[]
  /** All other files that were read, by path. */
  readonly files: ReadonlyMap<string, string>
  /** Paths with symlinks resolved, by original path. */
  readonly real: ReadonlyMap<string, string>
  /** Data directories that are not empty, with their owners as USER:GROUP. */
  readonly data: ReadonlyMap<string, string>
  /** Key files by their directory. */
  readonly keys: ReadonlyMap<string, readonly string[]>
  /** Files, directories and containers that this user cannot read. */
  readonly unread: readonly string[]
}

export interface Process {
  readonly pid: string
  /** `etcd`, `kube-apiserver`, `k3s-server` or `rke2`. */
  readonly name: string
  readonly words: readonly string[]
  /** etcd's environment variables, such as `ETCD_NAME=m1`. */
  readonly variables: readonly string[]
  readonly directory: string
  /** True if the process has its own root directory. */
  readonly container: boolean
  /** The service directory, if supervise started the process. */
  readonly supervised: string
  /** Its control groups, as in /proc/PID/cgroup. */
  readonly groups: readonly string[]
}

export interface Unit {
  readonly name: string
  /** The unit file. This field, `dropIns` and `environmentFiles` are listed in order of precedence. */
  readonly fragment: string
  readonly dropIns: readonly string[]
  readonly environmentFiles: readonly string[]
}

export interface Container {
  readonly name: string
  readonly id: string
  /** The program with its arguments. */
  readonly words: readonly string[]
  readonly variables: readonly string[]
  /** Pairs of a host directory and its path in the container. */
  readonly mounts: readonly (readonly [host: string, seen: string])[]
  /** The Docker Compose files that created the container. Empty if there are none. */
  readonly compose: string
}

/** A section of a script's output: its kind, the rest of its header line, and its body. */
export type OutputPart = readonly [kind: string, subject: string, text: string]

export function partsOf(output: string): readonly OutputPart[] {
  return output
    .split('\n\u0001')
    .slice(1)
    .map((part) => {
      const end = part.includes('\n') ? part.indexOf('\n') : part.length
      const [, kind = '', subject = ''] = /^(\S+) ?(.*)$/s.exec(part.slice(0, end)) ?? []
      return [kind, subject, part.slice(end + 1)]
    })
}

/** Builds a `HostScan` from the output sections of one or more scripts run on a host. */
export function parseHostScan(parts: readonly OutputPart[]): HostScan {
  const ofKind = (kind: string) => parts.filter(([each]) => each === kind)
  const texts = (kind: string) => new Map(ofKind(kind).map(([, path, text]) => [path, text] as const))
  const lines = (kind: string) => ofKind(kind).flatMap(([, , text]) => linesOf(text))
  const words = texts('words')
  const variables = texts('variables')
  return {
    addresses: lines('addresses'),
    processes: ofKind('process').map(([, subject, text]) => {
      const [pid = '', name = ''] = subject.split(' ')
      const values = valuesIn(text)
      return {
        pid,
        name,
        words: (words.get(pid) ?? '').replace(/\n$/, '').split('\n'),
        variables: linesOf(variables.get(pid) ?? ''),
        directory: values('directory')[0] ?? '',
        container: values('container').length > 0,
        supervised: values('supervised')[0] ?? '',
        groups: values('group'),
      }
    }),
    units: ofKind('unit')
      .map(([, name, text]) => unitFrom(name, valuesIn(text)))
      .filter(({ fragment }) => fragment !== ''),
    containers: ofKind('container').map(([, name, text]) => containerFrom(name, valuesIn(text))),
    manifests: texts('manifest'),
    runs: texts('run'),
    rancher: texts('rancher'),
    haproxy: texts('haproxy'),
    programs: lines('programs'),
    files: texts('file'),
    real: new Map(ofKind('real').map(([, path, text]) => [path, text.trim()])),
    data: new Map(ofKind('data').map(([, path, text]) => [path, text.trim()])),
    keys: new Map(ofKind('keys').map(([, path, text]) => [path, linesOf(text)])),
    unread: [...new Set(ofKind('unread').map(([, what]) => what))],
  }
}

const linesOf = (text: string): readonly string[] => text.split('\n').filter((line) => line !== '')

/** Returns the values of lines such as `name=value`, by name. */
export function valuesIn(text: string): (name: string) => readonly string[] {
  const pairs = linesOf(text).map((line) => [line.replace(/=.*/s, ''), line.slice(line.indexOf('=') + 1)])
  return (name) => pairs.flatMap(([key, value = '']) => (key === name ? [value] : []))
}

type Values = ReturnType<typeof valuesIn>

/** Source: systemctl(1), `show`; a unit that does not exist has no FragmentPath. */
function unitFrom(name: string, values: Values): Unit {
  return {
    name,
    fragment: values('FragmentPath')[0] ?? '',
    dropIns: values('DropInPaths').flatMap((paths) => paths.split(' ').filter(Boolean)),
    environmentFiles: values('EnvironmentFiles').map((file) => file.replace(/ \(ignore_errors=\w+\)$/, '')),
  }
}

function containerFrom(name: string, values: Values): Container {
  return {
    name: name.replace(/^\//, ''),
    id: values('id')[0] ?? '',
    words: [...values('path'), ...values('word')],
    variables: values('variable'),
    mounts: values('mount').flatMap((mount) => {
      const [host, seen] = mount.split('\t')
      return host && seen ? [[host, seen] as const] : []
    }),
    compose: (values('compose')[0] ?? '').replace('<no value>', ''),
  }
}
