import { expect, test } from '@jest/globals'
import { changingScripts } from './changing-scripts.ts'
import { sample, scenarios } from './scenarios.ts'

/** The changing scripts that no scenario runs, by reason. */
const exempt: Readonly<Record<string, readonly string[]>> = {
  'They only read.': [
    'etcd/access/managers/log-events',
    'etcd/access/managers/sources-functions',
    'etcd/config/files/list-etcds',
    'host/files/cache-file',
  ],
  'They write only temporary files or caches.': [
    'etcd/operations/data/receive-database',
    'etcd/access/database/read-database',
    'etcd/access/temporary/scratch',
    'host/copy/hash-blocks',
  ],
  'They wrap every job, and the sample compares the job records.': [
    'host/ssh/job-runner',
    'host/ssh/job-waiter',
  ],
  'It removes only old job records, which the next clean-up would remove again.': [
    'etcd/diagnosis/leftovers/jobs',
  ],
  'Lock leases are written by a worker, not by a step, and are renewed in the background.': [
    'host/files/marks',
  ],
  "The lab has no registry, and the runtime's image store is not compared.": [
    'etcd/config/binaries/image-pull',
  ],
}

test('every script that changes files is in a power cut scenario, or is exempt', () => {
  const covered = [sample, ...scenarios].flatMap(({ scripts }) => scripts)
  expect([...covered, ...Object.values(exempt).flat()].toSorted()).toEqual(changingScripts())
})
