import { bareAddress, bracketed } from '../../../../dsl/util/address.ts'
import { type Edited, refusedEdit } from '../../../../dsl/inventory/inventory-edit.ts'
import { shellScript } from '../../../common/shell-script.ts'

/** A server in an HAProxy backend. */
export interface Server {
  readonly name: string
  readonly address: string
  readonly port: number
}

/**
 * Edits an `haproxy.cfg` so that one backend (or `listen` section) has exactly the given servers. Each `server` line is
 * matched to a server by name, then by address, and keeps its options. Unmatched lines are removed. A new server copies
 * the options of the first line without `backup`. Preserves the rest of the file. Idempotent.
 * Source: HAProxy's configuration manual, "server" and the section keywords.
 */
export function withServers(text: string, backend: string, servers: readonly Server[]): Edited {
  if (servers.length === 0) return refusedEdit('there is no member to send clients to')
  const lines = text.split('\n')
  const section = sectionOf(lines, backend)
  if (section === undefined) return refusedEdit(`it has no backend "${backend}"`)
  if (lines.slice(section.first, section.end).some((line) => /^\s*server-template\s/.test(line)))
    return refusedEdit(`backend "${backend}" defines its servers with a server-template`)
  const present = serverLines(lines, section)
  const owners = ownersOf(present, servers)
  const model = present.find(({ parts }) => !/\sbackup(\s|$)/.test(parts[2])) ?? present[0]
  const edited = lines.map((line) => [line])
  for (const line of present) {
    const owner = owners.get(line)
    edited[line.index] = owner ? [pointedAt(line, owner)] : []
  }
  const claimed = new Set(owners.values())
  const added = servers.filter((server) => !claimed.has(server)).map((server) => lineFor(server, model))
  const after = present.at(-1)?.index ?? lastUsed(lines, section)
  edited[after]?.push(...added.map((line) => (lines[after]?.endsWith('\r') ? `${line}\r` : line)))
  return { ok: true, text: edited.flat().join('\n') }
}

interface Section {
  readonly first: number
  /** Index of the line after the section. */
  readonly end: number
}

const sectionStart =
  /^\s*(global|defaults|frontend|backend|listen|peers|resolvers|mailers|userlist|program|cache|ring|http-errors|fcgi-app|log-forward|crt-store|traces|acme|log-profile)\b/

function sectionOf(lines: readonly string[], backend: string): Section | undefined {
  const first = lines.findIndex((line) => /^\s*(?:backend|listen)\s+([^\s#]+)/.exec(line)?.[1] === backend)
  if (first < 0) return undefined
  const next = lines.findIndex((line, index) => index > first && sectionStart.test(line))
  return { first, end: next < 0 ? lines.length : next }
}

interface ServerLine extends Server {
  readonly index: number
  /** The text before the name, between name and address, and after the address. */
  readonly parts: readonly [string, string, string]
}

function serverLines(lines: readonly string[], { first, end }: Section): readonly ServerLine[] {
  return lines.flatMap((line, index) => {
    if (index <= first || index >= end) return []
    const [, head, name, gap, at, tail] = /^(\s*server\s+)(\S+)(\s+)(\S+)(.*)$/s.exec(line) ?? []
    if (head === undefined || name === undefined || gap === undefined || at === undefined) return []
    const [, address, port] = /^(?:ipv[46]@)?(.*?)(?::(\d+))?$/.exec(at) ?? []
    const server = { name, address: bareAddress(address ?? at), port: Number(port ?? 0) }
    return [{ index, ...server, parts: [head, gap, tail ?? ''] as const }]
  })
}

/** Matches lines to servers: first by name, so that no name appears twice, then by address. */
function ownersOf(present: readonly ServerLine[], servers: readonly Server[]) {
  const names = new Set(servers.map(({ name }) => name))
  const owners = new Map<ServerLine, Server>()
  const claim = (server: Server, is: (line: ServerLine) => boolean) => {
    const line = present.find(is)
    if (line) owners.set(line, server)
  }
  for (const server of servers) claim(server, ({ name }) => name === server.name)
  const named = new Set(owners.values())
  for (const server of servers.filter((each) => !named.has(each)))
    claim(
      server,
      (line) => !names.has(line.name) && line.address === server.address && line.port === server.port,
    )
  return owners
}

function pointedAt(line: ServerLine, { address, port }: Server): string {
  const [head, gap, tail] = line.parts
  return `${head}${line.name}${gap}${bracketed(address)}:${port}${tail}`
}

/**
 * Builds the line for a new server. With no line to copy, enables health checks so that dead members get no traffic.
 */
function lineFor({ name, address, port }: Server, model: ServerLine | undefined): string {
  const [head, gap, tail] = model?.parts ?? ['    server ', ' ', ' check']
  return `${head}${name}${gap}${bracketed(address)}:${port}${shared(tail)}`
}

/** Returns the options of a line that can be copied to another server: everything but a comment, `id` and `cookie`. */
function shared(tail: string): string {
  return tail
    .replace(/(^|\s)#.*$/s, '')
    .replace(/\s(id|cookie)\s+\S+/g, '')
    .trimEnd()
}

/** Returns the index of the last line in a section that is not empty or a comment. */
function lastUsed(lines: readonly string[], { first, end }: Section): number {
  return Math.max(
    first,
    lines.findLastIndex((line, index) => index < end && /^\s*[^\s#]/.test(line)),
  )
}

/**
 * Returns a command that validates a new configuration file with `haproxy -c` in place of the current one. The caller
 * appends the path of the new file. The running HAProxy's other files are included, because the new file may depend on
 * them. HAProxy reads each file after `-f`, every `*.cfg` in a directory, and all files after `--`
 * (https://docs.haproxy.org/2.6/management.html#3).
 */
export const checkInPlaceOf = (path: string): readonly string[] => [...checkCommand, path]

const checkCommand = ['sh', '-c', shellScript('etcd/applications/clients/haproxy-check.sh'), 'haproxy-check']
