import { existsSync, readFileSync } from 'node:fs'
import type { Lab } from '../../lab/process.ts'

/** A period in which a member was stopping or stopped. `toMs` is infinite if it has not served again. */
export interface MemberStop {
  readonly member: string
  readonly fromMs: number
  readonly toMs: number
}

interface LogLine {
  readonly ts: string
  readonly msg: string
  readonly name?: string
  readonly 'local-member-id'?: string
  readonly 'removed-remote-peer-id'?: string
}

/** Reads from etcd's own logs when each member was told to stop or was removed, and when it served again. */
export function memberStopsOf(lab: Lab): readonly MemberStop[] {
  const events = lab.hosts.flatMap(({ layout }) => eventsIn(layout.etcdLog)).toSorted((a, b) => a.ms - b.ms)
  const stops: MemberStop[] = []
  for (const { member, ms, serves } of events) {
    if (serves || stops.some((stop) => stop.member === member && ms <= stop.toMs)) continue
    const back = events.find((one) => one.member === member && one.serves && one.ms > ms)
    stops.push({ member, fromMs: ms, toMs: back?.ms ?? Infinity })
  }
  return stops
}

/**
 * The messages are from pkg/osutil/interrupt_unix.go, server/embed/serve.go, server/etcdserver/server.go and
 * server/etcdserver/api/membership/cluster.go in https://github.com/etcd-io/etcd.
 */
function eventsIn(log: string) {
  const lines = (existsSync(log) ? readFileSync(log, 'utf8') : '').match(/^\{.*\}$/gm) ?? []
  let member = ''
  return lines.flatMap((text) => {
    const line: LogLine = JSON.parse(text)
    if (line.msg === 'starting an etcd server') member = line.name ?? ''
    const serves = line.msg === 'ready to serve client requests'
    const stops =
      ['received signal; shutting down', 'server error'].includes(line.msg) ||
      (line.msg === 'removed member' && line['removed-remote-peer-id'] === line['local-member-id'])
    return serves || stops ? [{ member, ms: Date.parse(line.ts), serves }] : []
  })
}
