import { z } from 'zod'
import { memberStarted } from '../../../../dsl/inventory/cluster-model.ts'
import { defineAction } from '../../../engine/action/action.ts'
import { startEtcd } from '../service/start.ts'
import { entryFunctions } from '../../../host/inspect/place-functions.ts'
import { newCluster } from './inputs.ts'
import { startMarkerPath } from './begun.ts'
import { logsCreatable, noClusterYet, serviceManagersRight } from './preconditions.ts'
import { type EtcdHost, memberHosts } from '../../access/host/etcd-host.ts'
import { combinedFailure } from '../../access/host/combined-failure.ts'
import { durableFunctions } from '../../../host/files/shell-functions.ts'

export const bootstrapStart = defineAction({
  name: 'etcd.bootstrap.start',
  title: 'start all members of a new cluster at once',
  doc: "Starts etcd without data on every member's host at the same time, because the members of a new cluster wait for each other. Safe to retry.",
  effect: 'change',
  needs: ['api', 'host', 'process'],
  subject: ['cluster'],
  input: newCluster,
  output: z.strictObject({
    started: z.array(z.string()).describe('The hosts on which etcd was started'),
    unproven: z
      .array(z.string())
      .describe('Hosts on which it could not be verified that etcd is using its data directory and ports'),
  }),
  example: { cluster: 'demo' },
  timeoutMs: 240_000,
  preconditions: [noClusterYet, logsCreatable, serviceManagersRight],
  predict: (_asked, model) => model.members.reduce((next, { host }) => memberStarted(next, host), model),
  run: async ({ cluster }, context) => {
    const hosts = memberHosts(cluster, context)
    const ends = await Promise.allSettled(hosts.map(startOn))
    const failures = ends.flatMap((end) => (end.status === 'rejected' ? [end.reason] : []))
    if (failures.length > 1 && failures.every((one) => one instanceof Error)) throw combinedFailure(failures)
    if (failures.length > 0) throw failures[0]
    const started = hosts.map(({ name }) => name)
    const proven = ends.map((end) => end.status === 'fulfilled' && end.value)
    return { started, unproven: started.filter((_, at) => !proven[at]) }
  },
})

async function startOn(host: EtcdHost): Promise<boolean> {
  const { remote, layout, context } = host
  const first = { script: firstStartScript, words: [startMarkerPath(host), layout.dataDir] }
  return (await startEtcd(context, { host: remote, layout, hasData: false, first })).proven
}

/** Arguments: the `startMarkerPath` file, data directory, start command. Rechecks that the data directory is empty. */
const firstStartScript = String.raw`${entryFunctions}${durableFunctions}
refuse() { echo "$2" >&2; exit 80; }
mark=$1; data=$2; shift 2
if [ ! -e "$mark" ]; then
  ! holds_data "$data" || refuse no-cluster-yet "$data is not empty"
  make_directory "$(dirname "$mark")" && make_marker "$mark" || exit 1
fi
exec "$@"
`
