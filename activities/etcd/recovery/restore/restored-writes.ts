import { z } from 'zod'
import { waitForAll } from '../../../common/on-every-host.ts'
import { defineAction } from '../../../engine/action/action.ts'
import { etcdHost } from '../../access/host/etcd-host.ts'
import { isMadeBy } from '../../access/host/made-by-run.ts'
import { logOf } from '../../access/host/names.ts'
import { readWalSegment } from '../../access/host/wal-end.ts'
import { latestKeys } from '../../backup/history/compare-logs.ts'

export const restoredWrites = defineAction({
  name: 'etcd.restore.writes',
  title: 'check for writes to the restored cluster',
  doc: 'Reads the logs of the members that this run has restored, and returns the keys that clients have written there. A rollback would lose those writes. Changes nothing.',
  effect: 'read',
  needs: ['host'],
  subject: ['cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    hosts: z.array(z.string()).describe('The hosts of the restored members'),
  }),
  output: z.strictObject({ keys: z.array(z.string()).describe('The latest keys, at most 10 per host') }),
  example: { cluster: 'demo', hosts: ['host-1'] },
  complete: (given) => ({ keys: [], ...given }),
  run: async ({ cluster, hosts }, context) => {
    const read = hosts.map(async (host) => {
      const { remote, layout } = etcdHost({ cluster, host }, context)
      if (!(await isMadeBy(remote, layout.dataDir, context.run))) return []
      return latestKeys((await readWalSegment(remote, logOf(layout), context.signal)).entries)
    })
    return {
      keys: [...new Set((await waitForAll(read)).flat())].filter((key) => !key.includes('quorate/probe')),
    }
  },
})
