// The other versions of Quorate and of Node that tests use, and where `provide.mjs` puts them.
import { join } from 'node:path'
import process from 'node:process'

/** The commits that count as releases, oldest first. `test/released/` contains the files that each one wrote. */
export const releases = ['004bc7e', '635f835', 'bb3342c8', '73336c69', 'c3240740']

/** Returns the directory with a built checkout of the last release. */
export const lastReleaseIn = (cache) => join(cache, `release-${releases.at(-1)}`)

/** Returns the npm package, directory and binary of a second supported Node version. */
export function otherNode(cache) {
  const [name, version] = [`node-${process.platform}-${process.arch}`, '24.21.0']
  const directory = join(cache, `node-${version}`)
  return { name: `${name}@${version}`, directory, program: join(directory, 'node_modules', name, 'bin/node') }
}
