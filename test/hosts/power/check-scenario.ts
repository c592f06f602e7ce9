import { shell } from '../world.ts'
import { isSentIn } from './changing-scripts.ts'
import { checkedRuns } from './checked-runs.ts'
import type { Scenario } from './scenarios.ts'
import { startSite } from './site.ts'

const jobsInMemory = `install -d -o ops -g ops /var/lib/quorate /var/lib/quorate/jobs
mount -t tmpfs -o mode=700,uid=$(id -u ops),gid=$(id -g ops) jobs /var/lib/quorate/jobs`

/** Plays a scenario on new hosts. Returns the changes that commands left unflushed, and its scripts that did not run. */
export async function checkScenario(scenario: Scenario) {
  const runs = checkedRuns(await startSite(scenario.site))
  const { lab, lost, sent } = runs
  try {
    if (!scenario.withJobRecords)
      await Promise.all(
        lab.hosts.map(({ name }) => shell(lab, name, jobsInMemory).then(() => lab.flush(name))),
      )
    await scenario.play(runs)
  } finally {
    await runs.close()
  }
  return { lost, notRun: scenario.scripts.filter((script) => !isSentIn(script, sent)) }
}
