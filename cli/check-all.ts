import { countProgress } from './view/count-progress.ts'

interface Checking {
  /** The plural for the items, such as "clusters". */
  readonly noun: string
  readonly say: (line: string) => void
  /** The number of checks that start at once. */
  readonly slots?: number
  /** After this time, a check is taken to be waiting for a host, and gives its slot to the next. */
  readonly patienceMs?: number
}

/**
 * Checks many clusters or hosts, shows the progress, and returns the results in the order of the items. Hosts that do
 * not respond are waited for together. Starting all checks at once could make healthy logins time out.
 */
export async function checkAll<Item, Result>(
  items: readonly Item[],
  { noun, say, slots = 32, patienceMs = 1000 }: Checking,
  check: (item: Item) => Promise<Result>,
): Promise<readonly Result[]> {
  if (items.length > 10) say(`Checking ${items.length} ${noun} …`)
  const count = countProgress(say, items.length, noun)
  const results: Promise<Result>[] = []
  const left = items.values()
  let hasFailed = false
  const fillSlot = async (): Promise<void> => {
    for (const item of left) {
      if (hasFailed) return
      const result = check(item)
      results.push(result)
      await new Promise<void>((free) => {
        const timer = patienceMs === Infinity ? undefined : setTimeout(free, patienceMs)
        void result.then(count, () => (hasFailed = true)).finally(() => (clearTimeout(timer), free()))
      })
    }
  }
  await Promise.all(Array.from({ length: Math.min(slots, items.length) }, fillSlot))
  return Promise.all(results)
}
