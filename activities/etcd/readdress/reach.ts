import { jobKey } from '../../engine/action/job-key.ts'
import { attempt } from '../../common/failure.ts'
import { layoutOn } from '../client/look-up.ts'
import { whileListening } from '../../host/inspect/listener.ts'
import { probePorts } from '../../host/inspect/ports.ts'
import type { ReaddressedCluster } from './look.ts'

/**
 * Checks that the other members' hosts reach the peer port of a host at its new address, with a temporary listener if etcd
 * does not listen there yet. Returns one sentence for each connection that fails.
 */
export async function findUnreachedAddresses(
  { context, after, host: hostOf }: ReaddressedCluster,
  host: string,
): Promise<readonly string[]> {
  const { address, peerPort, binDir } = layoutOn(after, host)
  const at = { address, port: peerPort }
  const others = Object.values(after.members).filter((other) => other !== host)
  const ask = async () => {
    const seen = await Promise.all(others.map((other) => probePorts(hostOf(other), [at])))
    return others.filter((_, index) => seen[index]?.[0] === 'closed')
  }
  const asked = await attempt(async () => {
    const [own] = await probePorts(hostOf(host), [at])
    if (own === 'open') return ask()
    // On a host with static pods this first brings the program, which can take longer than a listener is waited for.
    await hostOf(host).exec({ reads: true, argv: ['test', '-x', `${binDir}/etcd`], privileged: true })
    const key = jobKey(context, host)
    return whileListening({ host: hostOf(host), at, binDir, key, signal: context.signal }, ask)
  })
  if ('why' in asked) return [asked.why]
  return asked.value.map(
    (other) =>
      `${other} does not reach the peer port ${peerPort} of ${host} at ${address}: open it in the firewall.`,
  )
}
