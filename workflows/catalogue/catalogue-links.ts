/** Stands in the page for the end of the IDs in its links. Escaped text cannot contain it. */
export const idPlaceholder = '<id>'

const letters = 'bcdfghjkmnpqrstvwxz'

export const newIdEnding = (): string =>
  `ui${Array.from({ length: 6 }, () => letters[Math.floor(Math.random() * letters.length)]).join('')}`

/** True for an ID that a link of the catalogue has given to a run or a plan. */
export const isFromCatalogue = (id: string): boolean => new RegExp(`-ui[${letters}]{6}$`).test(id)
