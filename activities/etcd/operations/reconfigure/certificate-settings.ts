/** The flags that specify the TLS files for either client connections (`server`) or peer connections. */
export type TlsUse = (typeof tlsUses)[number]

export const tlsUses = [
  { name: 'server', cert: 'cert-file', key: 'key-file', ca: 'trusted-ca-file' },
  { name: 'peer', cert: 'peer-cert-file', key: 'peer-key-file', ca: 'peer-trusted-ca-file' },
] as const

export const tlsFlags: readonly string[] = tlsUses.flatMap(({ cert, key, ca }) => [cert, key, ca])

/** Returns settings with changes applied; "" removes a setting. */
export function withChanges(
  settings: ReadonlyMap<string, string>,
  changes: Readonly<Record<string, string>>,
): ReadonlyMap<string, string> {
  const all = new Map([...settings, ...Object.entries(changes)])
  return new Map([...all].filter(([flag]) => changes[flag] !== ''))
}

/** Returns the suffix of a new file that has been uploaded but not yet installed. */
export function stagedSuffix({ key }: { readonly key: string }): string {
  return `.quorate-new-${key}`
}

/** Returns the suffix of the saved copy of a file that a run replaced. */
export function keptSuffix({ key }: { readonly key: string }): string {
  return `.quorate-${key}`
}
