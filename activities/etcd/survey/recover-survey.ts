import { z } from 'zod'
import { defineAction } from '../../engine/action/action.ts'
import { describeBackups } from '../backup/view.ts'
import { findLatestPoint } from '../changes/point.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { compareCopies } from './compare-copies.ts'
import { askingEachHostOnce, observe } from '../observe/observe.ts'
import { hostViewOf } from './host-view.ts'
import { readRepository } from '../backup/repository.ts'
import { commonClusterId } from '../rules/recovery.ts'
import { reportRecovery } from './recovery-report.ts'
import { completeSurvey, survey } from '../restore/survey-view.ts'

export const recoverSurvey = defineAction({
  name: 'recover.survey',
  title: 'see what is left',
  doc: 'Examines what is left of a cluster that has lost its quorum: the state of each host, its data and its log, and all backups. Reports what would be lost with each way to recover: a new cluster from the most advanced data directory, or a restore of the newest sound backup. Recommends one of them. Changes nothing.',
  effect: 'read',
  subject: ['cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    verify: z.int().min(0).default(1).describe('Number of the newest backups to read in full'),
    compare: z
      .boolean()
      .default(false)
      .describe('Compare the data of stopped members, which reads each database once more'),
  }),
  output: survey,
  // Tests of runbooks may leave these outputs out.
  complete: completeSurvey,
  example: { cluster: 'demo' },
  timeoutMs: 30 * 60_000,
  retry: { attempts: 1, intervalMs: 1000, backoff: 2 },
  run: async ({ cluster: name, verify, compare }, given) => {
    const cluster = clusterNamed(given.inventory, name)
    const context = askingEachHostOnce(given)
    const observing = observe(context, cluster, { hash: false, details: false })
    const clusterId = observing.then((seen) =>
      commonClusterId(seen.hosts.filter(({ member }) => member !== '')),
    )
    const [seen, found] = await Promise.all([observing, readRepository(context, cluster, clusterId)])
    const hosts = seen.hosts.map(hostViewOf)
    const [{ backups, newest, unknown, unreadHosts }, compared] = await Promise.all([
      describeBackups(context, found, verify),
      compare ? compareCopies(context, cluster, hosts) : { differ: '', unknown: [] },
    ])
    const point = await findLatestPoint(context, cluster, found, newest, { read: 'end' })
    const { eras } = found.lineage
    return reportRecovery(seen, {
      timeline: (found.isConfirmed && eras[0]?.id) || '',
      lineage: eras.map((era) => era.clusterId),
      backups,
      unreadHosts,
      newestBackup: newest,
      ...(point && { point }),
      differ: compared.differ,
      unknown: [...unknown, ...compared.unknown],
    })
  },
})
