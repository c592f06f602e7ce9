import { existsSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import { packageRoot } from '../../activities/common/package-root.ts'
import type { StarterFile } from '../plugin.ts'

/** Where `quorate init` copies the schemas, so that the path to them is the same in every clone. */
export const schemasDirectory = '.quorate-schemas'

export const schemaFile = (schema: string): string => `${schema}.schema.json`

export const packagedSchemas = (): string => join(packageRoot(), 'docs')

/** Returns the directory with the schemas for files in `directory`: the repository's, or else the package's. */
export function schemasFor(directory: string): string {
  for (let at = resolve(directory); ; at = dirname(at)) {
    if (existsSync(join(at, schemasDirectory))) return join(at, schemasDirectory)
    if (at === dirname(at)) return packagedSchemas()
  }
}

/** Returns a file's text, after the comment that tells editors which schema it uses. */
export const withSchema = ({ schema, text }: StarterFile, directory: string, schemas: string): string =>
  `# yaml-language-server: $schema=${relative(directory, join(schemas, schemaFile(schema)))}${text}`
