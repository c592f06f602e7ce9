import { expect, test } from '@jest/globals'
import { changingScripts } from './changing-scripts.ts'
import { sample, scenarios } from './scenarios.ts'

/** The changing scripts that no scenario runs, by reason. */
const exempt: Readonly<Record<string, readonly string[]>> = {
  'They only read.': ['etcd/host/list-data-directories', 'etcd/managers/sources-functions'],
  'They write only temporary files or caches.': [
    'etcd/data/receive-database',
    'etcd/restore/read-database',
    'etcd/restore/scratch',
    'host/copy/hash-blocks',
  ],
  'They wrap every job, and the sample compares the job records.': [
    'host/ssh/job-runner',
    'host/ssh/job-waiter',
  ],
  'It removes only old job records, which the next clean-up would remove again.': ['etcd/leftovers/jobs'],
  'Lock leases are written by a worker, not by a step, and are renewed in the background.': [
    'host/files/marks',
  ],
  "The lab has no registry, and the runtime's image store is not compared.": ['etcd/upgrade/image-pull'],
}

test('every script that changes files is in a power cut scenario, or is exempt', () => {
  const covered = [sample, ...scenarios].flatMap(({ scripts }) => scripts)
  expect([...covered, ...Object.values(exempt).flat()].toSorted()).toEqual(changingScripts())
})
