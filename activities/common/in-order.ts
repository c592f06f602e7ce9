/** Does the work for up to `most` items at the same time, and yields the results in the order of the items. */
export async function* inOrder<Item, Result>(
  items: Iterable<Item>,
  most: number,
  work: (item: Item) => Promise<Result>,
): AsyncGenerator<Result> {
  const running: Promise<Result>[] = []
  for (const item of items) {
    const result = work(item)
    // It may fail before its turn, or after the caller has stopped.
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
