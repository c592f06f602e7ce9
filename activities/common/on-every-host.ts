/** Waits for all promises, then throws the first error. So nothing runs in the background after a step has failed. */
export async function waitForAll<Value>(works: readonly Promise<Value>[]): Promise<readonly Value[]> {
  const settled = await Promise.allSettled(works)
  return settled.map((one) => {
    if (one.status === 'rejected') throw one.reason
    return one.value
  })
}
