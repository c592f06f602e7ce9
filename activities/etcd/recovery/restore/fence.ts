import type { ActionContext, Precondition } from '../../../engine/action/action.ts'
import { readDataDirectories, hasData } from '../../access/host/data-directories.ts'
import { hostsOf } from '../../access/client/pool.ts'
import { allOf, type Answer, no, unknown, yes } from '../../../common/answer.ts'
import { attempt } from '../../../common/failure.ts'
import { stoppingActions } from '../../operations/data/preconditions.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { readServiceFacts, whyNotStopped } from '../../access/managers/proof.ts'
import { isMadeBy } from '../../access/host/made-by-run.ts'
import { etcdHost } from '../../access/host/etcd-host.ts'

interface Fencing {
  readonly cluster: string
  /** The host that gets the new data. It is not checked. */
  readonly host: string
  /** Hosts on which an operator has confirmed that etcd will never start again with its old data. */
  readonly acknowledgeUnreachable: readonly string[]
}

/** A new cluster would break old members that are still running, and would accept an old member that returns later. */
export const othersFenced: Precondition<Fencing> = {
  name: 'other-hosts-fenced',
  requires:
    'On every other host of the cluster, etcd is stopped and has no old data, or the host is unreachable and listed in acknowledgeUnreachable.',
  inputs: ['cluster', 'host', 'acknowledgeUnreachable'],
  establishedBy: [...stoppingActions, 'dir.setAside'],
  onAnyHost: true,
  check: async (fencing, context) => {
    const cluster = clusterNamed(context.inventory, fencing.cluster)
    const others = hostsOf(cluster).filter((host) => host !== fencing.host)
    const answer = allOf(await Promise.all(others.map((host) => isFenced(context, fencing, host))))
    if (answer.is === 'yes') return answer
    const why = `${fencing.cluster} is not fenced, so nothing was changed on ${fencing.host}: ${answer.why}`
    return { ...answer, why }
  },
}

async function isFenced(context: ActionContext, fencing: Fencing, name: string): Promise<Answer> {
  const { remote: host, layout } = etcdHost({ cluster: fencing.cluster, host: name }, context)
  const seen = await attempt(async () => {
    const directories = await readDataDirectories(host, layout)
    const data = hasData(directories, name)
    if (data.is === 'yes' && (await isMadeBy(host, layout.dataDir, context.run))) return yes
    const running = whyNotStopped(await readServiceFacts(host, layout, directories))
    if (running !== '') return no(`etcd on ${name} is not stopped (${running}).`)
    if (data.is === 'unknown') return fencing.acknowledgeUnreachable.includes(name) ? yes : data
    if (data.is === 'no') return yes
    return no(
      `etcd on ${name} would start with the old data in ${layout.dataDir}. Move that directory aside.`,
    )
  })
  if ('value' in seen) return seen.value
  if (fencing.acknowledgeUnreachable.includes(name)) return yes
  return unknown(
    `${name} cannot be reached (${seen.why.replace(/\.$/, '')}). Add it to acknowledgeUnreachable once you are certain that etcd will never start there again with its old data.`,
  )
}
