/** No vowels, so that no words appear, and no letters that look alike. */
const letters = 'bcdfghjkmnpqrstvwxz'

/** A readable ID, with one letter for each number. */
export const runIdFrom = (runbook: string, cluster: string | undefined, numbers: Iterable<number>): string =>
  [
    runbook,
    ...(cluster === undefined ? [] : [cluster]),
    Array.from(numbers, (number) => letters[number % letters.length]).join(''),
  ].join('-')

/** Creates an ID such as `etcd-migrate-node-demo-kfwtz`. In a workflow, Temporal's `Math.random` repeats in a replay. */
export const newRunId = (runbook: string, cluster: string | undefined): string =>
  runIdFrom(
    runbook,
    cluster,
    Array.from({ length: 5 }, () => Math.floor(Math.random() * letters.length)),
  )
