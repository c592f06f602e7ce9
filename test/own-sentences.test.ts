import { readdirSync, readFileSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'
import { expect, test } from '@jest/globals'
import { redactShapes } from '../dsl/util/secret-shapes.ts'
import { sourceFiles } from './support/import-rules.ts'

/** The redactor treats the word after "password:" as a secret, so no Quorate message can have that form. */

const root = resolve(__dirname, '..')

/** Returns the string literals that contain at least five words. */
const sentencesIn = (source: string): readonly string[] =>
  source
    .split('\n')
    .filter((line) => !/^\s*(\/\/|\/?\*|#)/.test(line))
    .flatMap((line) => [...line.matchAll(/(['"`])((?:\\.|(?!\1)[^\\])*)\1/g)].map(([, , text = '']) => text))
    .filter((text) => /(\b[a-z]+ ){4}/.test(text))

const garbledIn = (source: string): readonly string[] =>
  sentencesIn(source).filter((text) => redactShapes(text) !== text)

test('the redactor leaves every sentence of the code and the runbooks as it is', () => {
  const runbooks = readdirSync(join(root, 'runbooks')).filter((name) => /^[^.]+\.yaml$/.test(name))
  const files = [
    ...['activities', 'workflows', 'worker', 'dsl', 'views'].flatMap((folder) =>
      sourceFiles(join(root, folder)),
    ),
    ...runbooks.map((name) => join(root, 'runbooks', name)),
  ]
  const garbled = files.flatMap((file) =>
    garbledIn(readFileSync(file, 'utf8')).map((text) => `${relative(root, file)}: ${text}`),
  )
  expect(garbled).toEqual([])
})

test('the check finds a garbled sentence', () => {
  expect(garbledIn(`fail('It needs a user and a password: name them.')`)).toHaveLength(1)
})
