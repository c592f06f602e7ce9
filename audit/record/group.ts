export interface GroupOptions<Item> {
  /** Writes all items of a batch, or none. */
  readonly perform: (items: readonly Item[]) => Promise<void>
  /** The maximum batch size. */
  readonly most: number
  /**
   * Checks whether a single item caused the error. If so, the items are retried one by one so that only the bad one
   * fails.
   */
  readonly isItemError: (error: unknown) => boolean
}

/**
 * Group commit: items that arrive in the same tick, or while a batch is being written, are written in the next batch.
 */
export function createGroup<Item>({ perform, most, isItemError }: GroupOptions<Item>) {
  interface Waiting {
    readonly item: Item
    readonly done: () => void
    readonly failed: (error: unknown) => void
  }
  const waiting: Waiting[] = []
  let working: Promise<void> | undefined

  const write = async (batch: readonly Waiting[]): Promise<void> => {
    try {
      await perform(batch.map(({ item }) => item))
      for (const { done } of batch) done()
    } catch (error) {
      if (batch.length === 1 || !isItemError(error)) for (const { failed } of batch) failed(error)
      else for (const one of batch) await write([one])
    }
  }

  const work = async (): Promise<void> => {
    // Let other items from this tick join the first batch.
    await Promise.resolve()
    while (waiting.length > 0) await write(waiting.splice(0, most))
    working = undefined
  }

  return {
    /** Resolves when the item is written. */
    add: (item: Item) =>
      new Promise<void>((done, failed) => {
        waiting.push({ item, done, failed })
        working ??= work()
      }),
    /** Resolves when no items are pending. */
    idle: async () => working,
  }
}
