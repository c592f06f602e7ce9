// Collects the licences of the packages whose code is in the bundles.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** Returns the directories of the packages that contain these files. */
export const packagesOf = (files) => [
  ...new Set(
    files.flatMap((file) => /\bnode_modules\/(?:.*\/node_modules\/)?(?:@[^/]+\/)?[^/]+/.exec(file) ?? []),
  ),
]

/** `directories` are relative to `root`. Throws if a package has no licence. */
export function noticesFor(root, directories) {
  const notices = directories.map((directory) => noticeOf(join(root, directory)))
  return `The files in this directory contain code of the packages below.\n\n${[...new Set(notices)].toSorted().join('\n\n')}\n`
}

function noticeOf(directory) {
  const { name, version, license, author } = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'))
  const texts = readdirSync(directory)
    .filter((file) => /^(licen[cs]e|notice|copying|copyrightnotice)/i.test(file))
    .map((file) => readFileSync(join(directory, file), 'utf8').trim())
  if (texts.length === 0 && license === undefined) throw new Error(`${name} names no licence.`)
  const by = author === undefined ? '' : `, by ${author.name ?? author}`
  return [`==== ${name} ${version} (${license ?? 'see below'}${by})`, ...texts].join('\n\n')
}
