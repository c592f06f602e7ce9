/** Processes up to `most` items concurrently and yields the results in input order. */
export async function* inOrder<Item, Result>(
  items: Iterable<Item> | AsyncIterable<Item>,
  most: number,
  work: (item: Item) => Promise<Result>,
): AsyncGenerator<Result> {
  const running: Promise<Result>[] = []
  for await (const item of items) {
    const result = work(item)
    // Avoid an unhandled rejection if the promise fails before it is awaited, or after the caller stops iterating.
    result.catch(() => undefined)
    running.push(result)
    const first = running.length < most ? undefined : running.shift()
    if (first) yield await first
  }
  for (const result of running) yield await result
}

export async function collect<Item>(items: AsyncIterable<Item>): Promise<Item[]> {
  const all: Item[] = []
  for await (const item of items) all.push(item)
  return all
}
