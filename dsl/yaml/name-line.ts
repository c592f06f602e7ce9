/** The `name` at the top of a file, also of one that cannot be parsed. */
export const nameOnItsLine = (text: string): string | undefined => /^name: +["']?([\w.-]+)/m.exec(text)?.[1]
