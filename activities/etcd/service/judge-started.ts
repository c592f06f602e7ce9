import { isIP } from 'node:net'
import { bracketed, isLoopback, normalAddress } from '../../../dsl/util/address.ts'
import type { EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import type { ListenAddress, StartedEtcd } from './started-etcd.ts'

export interface Meant {
  readonly host: string
  readonly layout: EtcdLayout
  readonly memberId?: string | undefined
}

export type StartVerdict =
  | { readonly kind: 'right' }
  /** The host does not show enough to decide. */
  | { readonly kind: 'unknown' }
  | {
      readonly kind: 'wrong'
      readonly why: string
      readonly wayOut: string
      /** True if this start has started etcd with the wrong data. */
      readonly otherData: boolean
    }

/** Decides whether etcd runs as intended, from the processes found after its start. Pure. */
export function judgeStarted(seen: readonly StartedEtcd[], meant: Meant): StartVerdict {
  const own = seen.find(({ database }) => database === '')
  return own ? judgeOwn(own, meant) : judgeOthers(seen, meant)
}

function judgeOthers(seen: readonly StartedEtcd[], { host, layout }: Meant): StartVerdict {
  const ports = new Set([layout.clientPort, layout.peerPort])
  const [other, ...more] = seen.filter(({ listens, ownNetwork }) =>
    listens.some((each) => ports.has(each.port) && (ownNetwork || isFor(each, layout.address))),
  )
  if (!other || more.length > 0) return { kind: 'unknown' }
  const { dataDir } = layout
  return {
    kind: 'wrong',
    why: `etcd on ${host} has its data in ${other.database.replace(/\/member\/snap\/db$/, '')} (the path that it sees), and not in ${dataDir} of the host.`,
    wayOut: correctData(layout),
    otherData: other.fresh,
  }
}

/** Returns the advice for an etcd that was started with the wrong data. */
export function correctData({ dataDir, config }: EtcdLayout): string {
  return `If etcd there sees ${dataDir} under another path, write that path as data-dir into ${config.path} and under etcd.mounts into the inventory. Otherwise correct dataDir in the inventory.`
}

function judgeOwn(own: StartedEtcd, { host, layout, memberId }: Meant): StartVerdict {
  const wrong = (why: string, wayOut: string): StartVerdict => ({
    kind: 'wrong',
    why,
    wayOut,
    otherData: false,
  })
  const { address, config, dataDir } = layout
  if (own.log !== undefined && own.log !== '')
    return wrong(
      `etcd on ${host} writes its log to ${own.log}, and not to the directory in the inventory.`,
      `Correct wal-dir in ${config.path} there.`,
    )
  if (own.memberId !== undefined && memberId !== undefined && own.memberId !== memberId)
    return wrong(
      `etcd on ${host} runs as member ${own.memberId}, and not as ${memberId}.`,
      `Check which member the data in ${dataDir} there belongs to.`,
    )
  const meant = [
    { address: layout.clientAddress ?? address, port: layout.clientPort },
    { address, port: layout.peerPort },
  ]
  const unserved = meant.filter((each) => !serves(own.listens, each.address, each.port))
  if (unserved.length > 0 && !own.ownNetwork) {
    const listens = own.listens.map(({ address: at, port }) => `${bracketed(at)}:${port}`).join(', ')
    const wanted = unserved.map((each) => `${bracketed(each.address)}:${each.port}`).join(' and ')
    return wrong(
      `etcd on ${host} listens on ${listens || 'no port'}, and not on ${wanted}.`,
      `Correct its listen URLs in ${config.path} there, or the ports in the inventory.`,
    )
  }
  return { kind: own.memberId === undefined ? 'unknown' : 'right' }
}

/**
 * Returns true if a listener may serve an address. The inventory's address may be translated to another one of the
 * host, so only the port and loopback addresses are checked.
 */
function serves(listens: readonly ListenAddress[], address: string, port: number): boolean {
  return listens.some(
    (each) =>
      each.port === port && (isFor(each, address) || (!isLoopback(each.address) && !isLoopback(address))),
  )
}

/** Returns true if a listener serves an address for certain. A DNS name matches any address but loopback. */
function isFor({ address: at }: ListenAddress, address: string): boolean {
  if (/^[0.:]+$/.test(at) || normalAddress(at) === normalAddress(address)) return true
  return isIP(address) === 0 && isLoopback(at) === isLoopback(address)
}
