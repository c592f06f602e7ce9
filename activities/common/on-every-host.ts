/** Waits for all promises to settle before throwing the first error, so that a failed step leaves nothing running. */
export async function waitForAll<const Works extends readonly unknown[]>(
  works: Works,
): Promise<{ -readonly [Index in keyof Works]: Awaited<Works[Index]> }> {
  await Promise.allSettled(works)
  return Promise.all(works)
}
