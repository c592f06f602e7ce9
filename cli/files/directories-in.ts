import { delimiter, resolve } from 'node:path'

/** Splits a path list such as `QUORATE_RUNBOOKS` into absolute paths. */
export const directoriesIn = (list: string): readonly string[] =>
  list
    .split(delimiter)
    .filter((directory) => directory !== '')
    .map((directory) => resolve(directory))
