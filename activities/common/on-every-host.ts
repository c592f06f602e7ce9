/** Waits for all promises to settle before throwing the first error, so that a failed step leaves nothing running. */
export async function waitForAll<Value>(works: readonly Promise<Value>[]): Promise<readonly Value[]> {
  const settled = await Promise.allSettled(works)
  return settled.map((one) => {
    if (one.status === 'rejected') throw one.reason
    return one.value
  })
}
