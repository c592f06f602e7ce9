export type Evidence = Readonly<Record<string, string | number | boolean | readonly string[] | undefined>>

/** Defines the documentation and the message for a finding code. The message can only use facts from the evidence. */
export const message = <Facts extends Evidence>(means: string, say: (facts: Facts) => string) => ({
  means,
  say,
})

export const list = (names: readonly string[]): string => names.join(', ')

/** Returns the names followed by the singular or plural form of a verb. */
export const they = (names: readonly string[], one: string, several: string): string =>
  `${list(names)} ${names.length > 1 ? several : one}`
