import { existsSync, readFileSync } from 'node:fs'
import { recordOf as fieldsOf } from '../../dsl/util/json.ts'
import type { NoticeBody } from '../../worker/notifications/notice-formats.ts'
import { ofName, recordedEvents, recordOf } from './recorded-events.ts'
import { until } from './until.ts'
import type { World } from './world.ts'

export const fenceRunId = 'etcd-fence-returned-member-demo'

/** Waits until a worker has fenced these left-out hosts of `demo` by itself. */
export const untilFenced = (world: Pick<World, 'environment'>, hosts: readonly string[]): Promise<void> =>
  until(`a worker to fence ${hosts.join(', ')}`, async () => {
    const events = await recordedEvents(recordOf(world), fenceRunId)
    const done = new Set(ofName(events, 'action.done').map(({ run }) => run))
    const fenced = new Set(
      ofName(events, 'run.began').map(({ run, data }) => done.has(run) && fieldsOf(data.inputs)['host']),
    )
    return hosts.every((host) => fenced.has(host))
  })

/** Reads the notifications about left-out hosts from a `file:` channel. */
export const fenceNotices = (file: string): readonly NoticeBody[] =>
  (existsSync(file) ? readFileSync(file, 'utf8').split('\n').filter(Boolean) : [])
    .map((line) => JSON.parse(line) as NoticeBody)
    .filter(({ run }) => run === fenceRunId)

/** Returns true if etcd on a host of the process lab acknowledges a write. */
export async function acceptsWrite({ lab }: Pick<World, 'lab'>, host: string, key: string): Promise<boolean> {
  const endpoint = `--endpoints=http://127.0.0.1:${lab.host(host).clientPort}`
  return (await lab.run(host, 'etcdctl', [endpoint, 'put', key, 'x'])).code === 0
}
