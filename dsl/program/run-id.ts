/** The letters used in IDs. Easily confused letters are excluded. So are vowels, to keep IDs from spelling words. */
const letters = 'bcdfghjkmnpqrstvwxz'

/** Builds a readable ID with one letter per number. */
export const runIdFrom = (runbook: string, cluster: string | undefined, numbers: Iterable<number>): string =>
  [
    runbook,
    ...(cluster === undefined ? [] : [cluster]),
    Array.from(numbers, (number) => letters[number % letters.length]).join(''),
  ].join('-')

/** Creates an ID such as `etcd-migrate-node-demo-kfwtz`. Safe in a workflow, where `Math.random` is deterministic. */
export const newRunId = (runbook: string, cluster: string | undefined): string =>
  runIdFrom(
    runbook,
    cluster,
    Array.from({ length: 5 }, () => Math.floor(Math.random() * letters.length)),
  )
