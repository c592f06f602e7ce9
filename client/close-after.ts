/** Calls `use` with a resource, then closes the resource, even if `use` throws. */
export async function closeAfter<Resource extends { close(): Promise<void> | void }, Result>(
  resource: Resource,
  use: (resource: Resource) => Promise<Result>,
): Promise<Result> {
  try {
    return await use(resource)
  } finally {
    await resource.close()
  }
}
