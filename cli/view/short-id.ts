/** Returns the letters at the end of a run ID. All commands accept them in place of the full ID. */
export const shortId = (id: string): string => /-([a-z]{4,8})$/.exec(id)?.[1] ?? id
