/** Removes outdated files from `dist/`. See prune.mjs. */
export function prune(root: string, now?: boolean): void
