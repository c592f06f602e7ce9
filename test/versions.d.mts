export const releases: readonly string[]
export function lastReleaseIn(cache: string): string
export function otherNode(cache: string): Readonly<Record<'name' | 'directory' | 'program', string>>
