// Lists the parts of the campaign, and how long each takes.
import { readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { testFiles, tierOf } from '../tiers.mjs'

const root = dirname(dirname(import.meta.dirname))
const timesFile = join(import.meta.dirname, 'seconds.json')
const readTimes = () => JSON.parse(readFileSync(timesFile, 'utf8'))

/** The part that runs all unit tests on a second version of Node. */
export const onOtherNode = 'unit-tests-on-other-node'

/** These files select their cases with `isInShare`. */
export const isMatrix = (path) =>
  /^test\/campaign\/(odd|simulat(ed|or)|hosts\/power-cuts-\w+)\.test/.test(path)

/** Returns the test files in test/campaign, plus any others that sample, make random choices or check more here. */
export function campaignParts() {
  const times = readTimes()
  const isPart = (path) =>
    tierOf(path) === 'campaign' ||
    /from '\S*\/(breadth|properties|undisturbed)\.ts'/.test(readFileSync(join(root, path), 'utf8'))
  return [...testFiles().filter(isPart), onOtherNode].map((path) => ({
    path,
    seconds: times[path] ?? estimateFor(path),
    isMatrix: isMatrix(path),
  }))
}

/** The seconds of a part that has not been measured. */
const estimateFor = (path) =>
  path.includes('/hosts/') ? 450 : { campaign: 250, procedures: 400, full: 150, unit: 30 }[tierOf(path)]

/** Saves measured seconds by path, and forgets parts that no longer exist. */
export function recordTimes(measured) {
  const known = { ...readTimes(), ...measured }
  const times = campaignParts().flatMap(({ path }) => (path in known ? [[path, known[path]]] : []))
  writeFileSync(timesFile, `${JSON.stringify(Object.fromEntries(times.toSorted()), undefined, 2)}\n`)
}
