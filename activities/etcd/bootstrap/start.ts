import { z } from 'zod'
import { memberStarted } from '../../../dsl/inventory/cluster-model.ts'
import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import { type ActionContext, defineAction } from '../../engine/action/action.ts'
import { ActionError, UnknownOutcomeError } from '../../common/failure.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { layoutOn } from '../client/look-up.ts'
import { startEtcd } from '../service/start.ts'
import { entryFunctions } from '../../host/inspect/place-functions.ts'
import { begunMark } from './begun.ts'
import { logsCreatable, noClusterYet, serviceManagersRight } from './preconditions.ts'

export const bootstrapStart = defineAction({
  name: 'etcd.bootstrap.start',
  title: 'start all members of a new cluster at once',
  doc: "Starts etcd without data on every member's host at the same time, because the members of a new cluster wait for each other. It can be repeated.",
  effect: 'change',
  subject: ['cluster'],
  input: z.strictObject({ cluster: z.string().describe('The cluster to create') }),
  output: z.strictObject({
    started: z.array(z.string()).describe('The hosts'),
    unproven: z
      .array(z.string())
      .describe('Hosts that cannot show whether etcd uses its data directory and its ports'),
  }),
  example: { cluster: 'demo' },
  timeoutMs: 240_000,
  preconditions: [noClusterYet, logsCreatable, serviceManagersRight],
  predict: (_asked, model) => model.members.reduce((next, { host }) => memberStarted(next, host), model),
  run: async ({ cluster: name }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const hosts = Object.values(cluster.members)
    const ends = await Promise.allSettled(hosts.map((host) => startOn(cluster, host, context)))
    const failures = ends.flatMap((end) => (end.status === 'rejected' ? [end.reason] : []))
    if (failures.length > 0) throw combined(failures)
    const proven = ends.map((end) => end.status === 'fulfilled' && end.value)
    return { started: hosts, unproven: hosts.filter((_, at) => !proven[at]) }
  },
})

function startOn(cluster: Cluster, name: string, context: ActionContext): Promise<boolean> {
  const host = context.host(name)
  const layout = layoutOn(cluster, name)
  const words = [begunMark(host, cluster.name, context), layout.dataDir]
  return startEtcd(context, { host, layout, hasData: false, first: { script: firstStartScript, words } })
}

/** Combines the errors of several hosts. The result is an `UnknownOutcomeError` if any of them is one. */
function combined(failures: readonly unknown[]): unknown {
  const [first] = failures
  const known = failures.filter((failure) => failure instanceof Error)
  if (failures.length === 1 || known.length < failures.length) return first
  const text = [...new Set(known.map(({ message }) => message))].join(' ')
  const unknown = known.some((failure) => failure instanceof UnknownOutcomeError)
  return unknown ? new UnknownOutcomeError(text, { cause: first }) : new ActionError(text, { cause: first })
}

/** Arguments: the file of `begunMark`, data directory, start command. Checks again that the data directory is empty. */
const firstStartScript = String.raw`${entryFunctions}
refuse() { echo "$2" >&2; exit 80; }
mark=$1; data=$2; shift 2
if [ ! -e "$mark" ]; then
  ! holds_data "$data" || refuse no-cluster-yet "$data is not empty"
  mkdir -p "$(dirname "$mark")" && : >"$mark" || exit 1
fi
exec "$@"
`
