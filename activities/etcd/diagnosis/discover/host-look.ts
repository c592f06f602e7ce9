/** The parsed output of look.sh and look-more.sh from one host. */
export type HostScan = Readonly<ReturnType<typeof parseHostScan>>

export type Process = Readonly<ReturnType<typeof processFrom>>

export type Unit = Readonly<ReturnType<typeof unitFrom>>

export type Container = Readonly<ReturnType<typeof containerFrom>>

/** A section of a script's output: its kind, the rest of its header line, and its body. */
export type OutputPart = readonly [kind: string, subject: string, text: string]

export function outputSections(output: string): readonly OutputPart[] {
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
export function parseHostScan(parts: readonly OutputPart[]) {
  const ofKind = (kind: string) => parts.filter(([each]) => each === kind)
  const texts = (kind: string) => new Map(ofKind(kind).map(([, path, text]) => [path, text] as const))
  const lines = (kind: string) => ofKind(kind).flatMap(([, , text]) => linesOf(text))
  const words = texts('words')
  const variables = texts('variables')
  return {
    addresses: lines('addresses'),
    processes: ofKind('process').map((part) => processFrom(part, words, variables)),
    units: ofKind('unit')
      .map(([, name, text]) => unitFrom(name, valuesIn(text)))
      .filter(({ fragment }) => fragment !== ''),
    containers: ofKind('container').map(([, name, text]) => containerFrom(name, valuesIn(text))),
    /** Manifests of static pods that mention etcd, by path. */
    manifests: texts('manifest'),
    /** The `run` scripts of service directories that mention etcd, by path. */
    runs: texts('run'),
    /** The configuration that k3s or RKE2 generates for etcd, by path. */
    rancher: texts('rancher'),
    /** The section and server lines of HAProxy's configuration files, by path. */
    haproxy: texts('haproxy'),
    /** Directories that contain etcdctl. */
    programs: lines('programs'),
    /** All other files that were read, by path. */
    files: texts('file'),
    /** Paths with symlinks resolved, by original path. */
    real: new Map(ofKind('real').map(([, path, text]) => [path, text.trim()])),
    /** Data directories that are not empty, with their owners as USER:GROUP. */
    data: new Map(ofKind('data').map(([, path, text]) => [path, text.trim()])),
    /** Key files by their directory. */
    keys: new Map(ofKind('keys').map(([, path, text]) => [path, linesOf(text)])),
    /** Files, directories and containers that this user cannot read. */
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

type TextsByPid = ReadonlyMap<string, string>

function processFrom([, subject, text]: OutputPart, words: TextsByPid, variables: TextsByPid) {
  const [pid = '', name = ''] = subject.split(' ')
  const values = valuesIn(text)
  return {
    pid,
    /** `etcd`, `kube-apiserver`, `k3s-server` or `rke2`. */
    name,
    words: (words.get(pid) ?? '').replace(/\n$/, '').split('\n'),
    /** etcd's environment variables, such as `ETCD_NAME=m1`. */
    variables: linesOf(variables.get(pid) ?? ''),
    directory: values('directory')[0] ?? '',
    /** True if the process has its own root directory. */
    container: values('container').length > 0,
    /** The service directory, if supervise started the process. */
    supervised: values('supervised')[0] ?? '',
    /** Its control groups, as in /proc/PID/cgroup. */
    groups: values('group'),
  }
}

/** Source: systemctl(1), `show`; a unit that does not exist has no FragmentPath. */
function unitFrom(name: string, values: Values) {
  return {
    name,
    /** The unit file. This field, `dropIns` and `environmentFiles` are listed in order of precedence. */
    fragment: values('FragmentPath')[0] ?? '',
    dropIns: values('DropInPaths').flatMap((paths) => paths.split(' ').filter(Boolean)),
    environmentFiles: values('EnvironmentFiles').map((file) => file.replace(/ \(ignore_errors=\w+\)$/, '')),
  }
}

function containerFrom(name: string, values: Values) {
  return {
    name: name.replace(/^\//, ''),
    id: values('id')[0] ?? '',
    /** The program with its arguments. */
    words: [...values('path'), ...values('word')],
    variables: values('variable'),
    /** Pairs of a host directory and its path in the container. */
    mounts: values('mount').flatMap((mount) => {
      const [host, seen] = mount.split('\t')
      return host && seen ? [[host, seen] as const] : []
    }),
    /** The Docker Compose files that created the container. Empty if there are none. */
    compose: (values('compose')[0] ?? '').replace('<no value>', ''),
  }
}
