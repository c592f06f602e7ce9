import { isIP } from 'node:net'
import { bracketed, isLoopback, normalAddress } from '../../../../dsl/util/address.ts'
import type { StartedEtcd } from './started-etcd.ts'
import type { Port } from '../../../host/inspect/ports.ts'
import { etcdPorts } from '../../access/host/etcd-host.ts'
import type { EtcdLayout } from '../../../../dsl/etcd/layout.ts'

export interface ExpectedStart {
  readonly host: string
  readonly layout: EtcdLayout
  readonly memberId?: string | undefined
}

export type StartVerdict =
  | { readonly kind: 'right' }
  /** The host does not expose enough information to decide. */
  | { readonly kind: 'unknown' }
  | {
      readonly kind: 'wrong'
      readonly why: string
      readonly wayOut: string
      /** True if this start launched etcd with the wrong data. */
      readonly otherData: boolean
    }

const wrong = (why: string, wayOut: string, otherData = false) =>
  ({ kind: 'wrong', why, wayOut, otherData }) as const

/** Decides whether etcd is running as intended, based on the processes found after the start. */
export function judgeStarted(seen: readonly StartedEtcd[], meant: ExpectedStart): StartVerdict {
  const own = seen.find(({ database }) => database === '')
  return own ? judgeOwn(own, meant) : judgeOthers(seen, meant)
}

function judgeOthers(seen: readonly StartedEtcd[], { host, layout }: ExpectedStart): StartVerdict {
  const ports = new Set([layout.clientPort, layout.peerPort])
  const [other, ...more] = seen.filter(({ listens, ownNetwork }) =>
    listens.some((each) => ports.has(each.port) && (ownNetwork || isFor(each, layout.address))),
  )
  if (!other || more.length > 0) return { kind: 'unknown' }
  const data = other.database.replace(/\/member\/snap\/db$/, '')
  const why = `etcd on ${host} is using the data in ${data} (as the process sees the path) instead of ${layout.dataDir} on the host.`
  return wrong(why, wrongDataAdvice(layout), other.fresh)
}

/** Returns the advice for an etcd that was started with the wrong data. */
export function wrongDataAdvice({ dataDir, config }: EtcdLayout): string {
  return `If etcd sees ${dataDir} under a different path, set data-dir to that path in ${config.path} and add it to etcd.mounts in the inventory. Otherwise, correct dataDir in the inventory.`
}

function judgeOwn(own: StartedEtcd, { host, layout, memberId }: ExpectedStart): StartVerdict {
  const { config, dataDir } = layout
  if (own.log !== undefined && own.log !== '')
    return wrong(
      `etcd on ${host} is writing its WAL to ${own.log} instead of the directory in the inventory.`,
      `Correct wal-dir in ${config.path} on that host.`,
    )
  if (own.memberId !== undefined && memberId !== undefined && own.memberId !== memberId)
    return wrong(
      `etcd on ${host} is running as member ${own.memberId} instead of ${memberId}.`,
      `Check which member the data in ${dataDir} on that host belongs to.`,
    )
  const unserved = etcdPorts(layout).filter((each) => !serves(own.listens, each.address, each.port))
  if (unserved.length > 0 && !own.ownNetwork) {
    const listens = own.listens.map(({ address: at, port }) => `${bracketed(at)}:${port}`).join(', ')
    const wanted = unserved.map((each) => `${bracketed(each.address)}:${each.port}`).join(' and ')
    return wrong(
      `etcd on ${host} is not listening on ${wanted} (current listeners: ${listens || 'no ports'}).`,
      `Correct its listen URLs in ${config.path} on that host, or the ports in the inventory.`,
    )
  }
  return { kind: own.memberId === undefined ? 'unknown' : 'right' }
}

/**
 * Returns true if a listener might serve an address. NAT may map the inventory's address to another address of the
 * host, so only the port and loopback addresses are checked.
 */
function serves(listens: readonly Port[], address: string, port: number): boolean {
  return listens.some(
    (each) =>
      each.port === port && (isFor(each, address) || (!isLoopback(each.address) && !isLoopback(address))),
  )
}

/** Returns true if a listener definitely serves an address. A DNS name matches any address except loopback. */
function isFor({ address: at }: Port, address: string): boolean {
  if (/^[0.:]+$/.test(at) || normalAddress(at) === normalAddress(address)) return true
  return isIP(address) === 0 && isLoopback(at) === isLoopback(address)
}
