import { z } from 'zod'
import { ActionError } from '../../../common/failure.ts'
import { waitForAll } from '../../../common/on-every-host.ts'
import { type ActionContext, defineAction } from '../../../engine/action/action.ts'
import { jobKey } from '../../../engine/action/job-key.ts'
import { ownDirectory } from '../../backup/snapshots/destinations.ts'
import {
  clusterIdOf,
  type TimelineRecord,
  timelineFile,
  timelineRecord,
} from '../../backup/snapshots/timeline.ts'
import { readDataDirectories } from '../../access/host/data-directories.ts'
import { etcdHost } from '../../access/host/etcd-host.ts'
import { durableFunctions, plainName } from '../../../host/files/shell-functions.ts'
import { readClusterId } from '../../backup/snapshots/repository.ts'
import { readClusterTime } from '../../backup/snapshots/clock.ts'

/** The point at which a new timeline branches off from its parent. */
export const branchPoint = z.strictObject({
  replaces: z
    .string()
    .describe('The previous timeline of the cluster; "" if it cannot be determined from any host'),
  parent: z.string().describe('The timeline of the restored data; "" if unknown'),
  revision: z.int().describe('The last restored revision of the parent timeline'),
  source: z
    .string()
    .optional()
    .describe('The data directory that was restored: HOST, or HOST:PATH if it had been moved aside'),
})

const where = {
  cluster: z.string().describe('The cluster'),
  hosts: z.array(z.string()).min(1).describe('The hosts with the restored data'),
}

export const timelineBegin = defineAction({
  name: 'timeline.begin',
  title: 'record the new timeline',
  doc: 'Records which timeline a restored cluster replaces and where its data branched off. The information is stored on the hosts of the cluster. Call this action before the members start. The next backup copies this information to the backup destinations. If this action is skipped, all earlier backups are treated as belonging to a different cluster.',
  effect: 'change',
  needs: ['api', 'workHost'],
  subject: ['cluster'],
  input: z.strictObject({
    ...where,
    branch: branchPoint.describe('Where the restored data comes from'),
    givenUp: z
      .array(z.string())
      .optional()
      .describe('For an accepted loss: the members whose own writes are given up, as HOST/MEMBER-ID'),
  }),
  output: z.strictObject({
    timeline: z.string().describe('ID of the new timeline'),
    beganAt: z.string().describe('When it began, in UTC'),
  }),
  example: {
    cluster: 'demo',
    hosts: ['host-1'],
    branch: { replaces: 'c1a5', parent: 'c1a5', revision: 1200 },
  },
  run: async ({ cluster, hosts, branch, givenUp }, context) => {
    const [first = '', ...others] = hosts
    const { remote, layout, cluster: entry } = etcdHost({ cluster, host: first }, context)
    const clusterId = entry.managed
      ? await readClusterId(context, entry)
      : (await readDataDirectories(remote, layout)).inPlace?.identity?.clusterId
    if (!clusterId) throw new ActionError(`There is no restored data in ${layout.dataDir} on ${first}.`)
    const { ms: beganMs } = await readClusterTime(context, {
      ...entry,
      members: Object.fromEntries(hosts.map((host) => [host, host])),
    })
    const id = clusterId === clusterIdOf(branch.replaces) ? `${clusterId}-${beganMs}` : clusterId
    const run = context.run.key
    const made = {
      quorate: 'timeline/1',
      cluster,
      id,
      clusterId,
      origin: 'restore',
      beganMs,
      ...branch,
      run,
      ...(givenUp && { givenUp }),
    } as const
    const timeline = await writeTimeline(context, first, made)
    await waitForAll(others.map((name) => writeTimeline(context, name, timeline)))
    return { timeline: timeline.id, beganAt: new Date(timeline.beganMs).toISOString() }
  },
})

/** Returns the timeline that is on the host. For a retry, that is the one that the first attempt wrote. */
export async function writeTimeline(context: ActionContext, name: string, timeline: TimelineRecord) {
  const host = context.host(name)
  const words = [ownDirectory(host), timelineFile(timeline), plainName(name)]
  const command = { argv: ['sh', '-c', writeScript, 'timeline', ...words], stdin: JSON.stringify(timeline) }
  const { stdout } = await host.job(jobKey(context), command, { signal: context.signal })
  return timelineRecord.parse(JSON.parse(stdout))
}

/** Writes stdin to a file and prints the file. Arguments: directory, file name, host. Hosts can share the directory. */
const writeScript = String.raw`${durableFunctions}
umask 077
make_directory "$1" && cat >"$1/$2.$3.new" && commit "$1/$2.$3.new" "$1/$2" && cat "$1/$2"
`

export const timelineCancel = defineAction({
  name: 'timeline.cancel',
  title: 'remove the new timeline file',
  doc: 'Undoes the timeline.begin step of this run. Use it for a restored cluster that has never served requests.',
  effect: 'change',
  needs: ['workHost'],
  subject: ['cluster'],
  input: z.strictObject(where),
  output: z.strictObject({ removed: z.boolean().describe('Always true') }),
  example: { cluster: 'demo', hosts: ['host-1'] },
  run: async ({ hosts }, context) => {
    const remove = (name: string) => {
      const host = context.host(name)
      const argv = ['sh', '-c', removeScript, 'timeline', ownDirectory(host), `"run":"${context.run.key}"`]
      return host.job(jobKey(context), { argv }, { signal: context.signal })
    }
    await waitForAll(hosts.map(remove))
    return { removed: true }
  },
})

/** Arguments: directory, a string that identifies this run's timeline files. */
const removeScript = String.raw`${durableFunctions}
for file in "$1"/*-restore.timeline; do ! grep -qsF -- "$2" "$file" || remove_entry "$file" || exit 1; done
`
