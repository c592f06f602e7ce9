import { z } from 'zod'
import { ActionError } from '../../common/failure.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { waitForAll } from '../../common/on-every-host.ts'
import { defineAction } from '../../engine/action/action.ts'
import { jobKey } from '../../engine/action/job-key.ts'
import { ownDirectory } from '../backup/store.ts'
import { clusterIdOf, type TimelineRecord, timelineFile, timelineRecord } from '../backup/timeline.ts'
import { layoutOn } from '../client/look-up.ts'
import { readDataDirectories } from '../host/data-directories.ts'

/** The place of a new timeline in its lineage. */
export const branchPoint = z.strictObject({
  replaces: z.string().describe('The timeline that the cluster had; "" if none of its hosts can tell'),
  parent: z.string().describe('The timeline of the restored data; "" if that is unknown'),
  revision: z.int().describe('The last revision of the parent that is restored'),
})

const where = {
  cluster: z.string().describe('The cluster'),
  hosts: z.array(z.string()).min(1).describe('The hosts with the restored data'),
}

export const timelineBegin = defineAction({
  name: 'timeline.begin',
  title: 'record the new timeline',
  doc: 'Records on the hosts of a restored cluster which timeline it replaces, and where its data branched off. Call it before the members start. The next backup copies the record to the places for backups. Without it, all earlier backups count as those of another cluster.',
  effect: 'change',
  subject: ['cluster'],
  input: z.strictObject({ ...where, branch: branchPoint.describe('From recover.question') }),
  output: z.strictObject({ timeline: z.string().describe('ID of the new timeline') }),
  example: {
    cluster: 'demo',
    hosts: ['host-1'],
    branch: { replaces: 'c1a5', parent: 'c1a5', revision: 1200 },
  },
  run: async ({ cluster, hosts, branch }, context) => {
    const write = async (name: string, timeline: TimelineRecord): Promise<string> => {
      const host = context.host(name)
      const argv = ['sh', '-c', writeScript, 'timeline', ownDirectory(host), timelineFile(timeline)]
      const stdin = JSON.stringify(timeline)
      return (await host.job(jobKey(context), { argv, stdin }, { signal: context.signal })).stdout
    }
    const [first = '', ...others] = hosts
    const layout = layoutOn(clusterNamed(context.inventory, cluster), first)
    const { clusterId } = (await readDataDirectories(context.host(first), layout)).inPlace?.identity ?? {}
    if (!clusterId) throw new ActionError(`There is no restored data in ${layout.dataDir} on ${first}.`)
    const beganMs = Date.now()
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
    } as const
    // A retry gets the record of the first try.
    const timeline = timelineRecord.parse(JSON.parse(await write(first, made)))
    await waitForAll(others.map((name) => write(name, timeline)))
    return { timeline: timeline.id }
  },
})

/** Arguments: directory, name. Writes its input there, and prints it. */
const writeScript = String.raw`
umask 077
mkdir -p "$1" && cd "$1" && cat >"$2.new" && { sync "$2.new" 2>/dev/null || sync; } && mv "$2.new" "$2" && cat "$2"
`

export const timelineCancel = defineAction({
  name: 'timeline.cancel',
  title: 'remove the record of the new timeline',
  doc: 'Undoes timeline.begin of this run, for a restored cluster that has never served.',
  effect: 'change',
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

/** Arguments: directory, a text that the records of this run have. */
const removeScript = String.raw`
for file in "$1"/*-restore.timeline; do ! grep -qsF -- "$2" "$file" || rm -f -- "$file" || exit 1; done
`
