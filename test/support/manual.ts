import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { packageRoot } from '../../lab/layout.ts'

const generated = /^reference\/(runbooks\/|(actions|audit-events|commands|errors|functions)\.md)/

/** The hand-written pages, with their paths from the package's root. */
export const pages = [
  'README.md',
  'CHANGELOG.md',
  'CONTRIBUTING.md',
  'SECURITY.md',
  ...readdirSync(join(packageRoot(), 'docs'), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.md') && !generated.test(name))
    .map((name) => `docs/${name}`),
].map((name) => ({ name, text: readFileSync(join(packageRoot(), name), 'utf8') }))

/** Returns the code blocks of a language in all pages. `place` is PAGE:LINE. */
export const codeBlocks = (language: string) =>
  pages.flatMap(({ name, text }) =>
    [...text.matchAll(new RegExp(`^( *)\`\`\`${language}\\n(.*?)^ *\`\`\`$`, 'gms'))].map(
      ({ 1: indent = '', 2: block = '', index }) => ({
        page: name,
        place: `${name}:${text.slice(0, index).split('\n').length}`,
        text: block.replaceAll(new RegExp(`^${indent}`, 'gm'), ''),
      }),
    ),
  )
