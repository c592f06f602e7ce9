import type { CurrentRun } from '../client/index.ts'
import { openQuestion } from './installation-runs.ts'
import type { Time } from './installation-timing.ts'
import type { Installation } from './installation-world.ts'

/** Times every method of `quorate/client`. */
export async function timeApi({ person, cluster, runs }: Installation, time: Time): Promise<void> {
  const followToEnd = async (id: string): Promise<CurrentRun | undefined> => {
    let last: CurrentRun | undefined
    for await (const run of person.follow(id)) last = run
    return last
  }
  await time('API: show an open run', () => person.show(runs.open))
  await time('API: show a finished run', () => person.show(runs.recovery))
  const inspection = await time('API: start', () => person.start('etcd-inspect', { cluster }))
  await time('API: follow an inspection', () => followToEnd(inspection))
  const plan = await time('API: plan', () => person.plan('etcd-backup', { cluster }))
  const backup = await time('API: startPlan', () => person.startPlan(plan))
  await time('API: follow a backup', () => followToEnd(backup))
  const asking = await openQuestion(person, cluster)
  await time('API: decide', () => person.decide(asking, 'approve'))
  await followToEnd(asking.id)
  const { id } = await openQuestion(person, cluster)
  await time('API: cancel', () => person.cancel(id))
  await followToEnd(id)
}
