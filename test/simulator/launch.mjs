// Bundles the simulator with the product's source, and runs it in threads, because it replaces their clocks.
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join, relative } from 'node:path'
import process from 'node:process'
import { pathToFileURL } from 'node:url'
import { Worker } from 'node:worker_threads'
import { build } from 'esbuild'

const here = import.meta.dirname
const root = join(here, '../..')
const read = (...path) => readFileSync(join(...path), 'utf8')

export const pastDefects = JSON.parse(read(here, 'past-defects.json'))

export const seedsFrom = (first, count) => Array.from({ length: count }, (_, at) => first + at)

/** Seeds per thread. A new thread frees the product's caches, and takes a few seconds to reach full speed. */
const batch = 2000

/** Plays a series; see series.ts. `onProgress` gets the number of stories that were played so far. */
export async function simulate(series, options = {}) {
  mkdirSync(join(root, '.quorate'), { recursive: true })
  // The bundle must lie in the project to find the dependencies.
  const directory = mkdtempSync(join(root, '.quorate/simulator-'))
  const remove = () => rmSync(directory, { recursive: true, force: true })
  process.once('exit', remove)
  try {
    return await playBundle(await bundle(series.patches ?? [], directory), series, options)
  } finally {
    process.off('exit', remove)
    remove()
  }
}

async function playBundle(file, { seeds, ...series }, { threads = 1, shrinks = true, onProgress }) {
  let played = 0
  const count = (more) => onProgress?.((played += more))
  const size = Math.min(batch, Math.ceil(seeds.length / threads))
  let [next, outcome] = [0, { played: 0, failures: [], reached: {}, told: [] }]
  const work = async () => {
    while (next < seeds.length) {
      const part = await inThread(file, { ...series, seeds: seeds.slice(next, (next += size)) }, count)
      outcome = merged(outcome, part)
      if (series.stopsEarly && part.played < size) next = Infinity
    }
  }
  await Promise.all(Array.from({ length: threads }, work))
  if (!shrinks || outcome.failures.length === 0) return outcome
  const { failures } = await inThread(file, { ...series, seeds: [], shrinks: outcome.failures })
  return { ...outcome, failures }
}

async function inThread(file, workerData, count) {
  const worker = new Worker(file, { workerData, resourceLimits: { maxYoungGenerationSizeMb: 192 } })
  return new Promise((resolve, reject) => {
    worker
      .on('message', ({ more, outcome }) => (outcome ? resolve(outcome) : count(more)))
      .once('error', reject)
  }).finally(() => worker.terminate())
}

function merged(first, second) {
  const failures = new Map()
  const shortestFirst = [...first.failures, ...second.failures].toSorted(
    (a, b) => a.lines.length - b.lines.length,
  )
  for (const one of shortestFirst) {
    const shorter = failures.get(one.signature)
    failures.set(one.signature, shorter ? { ...shorter, seeds: [...shorter.seeds, ...one.seeds] } : one)
  }
  const { reached } = second
  for (const [topic, counts] of Object.entries(first.reached))
    for (const [name, count] of Object.entries(counts))
      reached[topic][name] = (reached[topic][name] ?? 0) + count
  return {
    played: first.played + second.played,
    failures: [...failures.values()],
    reached,
    told: [...first.told, ...second.told],
  }
}

/** Returns the names of the functions that the simulator passes to `standIn`. */
function replacedNames() {
  const files = readdirSync(here, { recursive: true }).filter((path) => path.endsWith('.ts'))
  const text = files.map((path) => read(here, path)).join('\n')
  return new Set([...text.matchAll(/\bstandIn\(\s*(\w+),/g)].map(([, name]) => name))
}

/** Lets those functions be rebound, which only their own module can do. */
function rebindable(text, names) {
  const exported = [...text.matchAll(/^export (?:async )?(?:function|const) (\w+)/gm)].map(([, name]) => name)
  return [
    text.replace(/^export const (\w+)/gm, (whole, name) => (names.has(name) ? `export let ${name}` : whole)),
    ...exported
      .filter((name) => names.has(name))
      .map((name) => `rebinders.set(${name}, (other) => { ${name} = other })`),
  ].join('\n')
}

/** Returns the path of the bundle. */
async function bundle(patches, directory) {
  const outfile = join(directory, 'thread.cjs')
  for (const { file, find } of patches)
    if (read(root, file).split(find).length !== 2)
      throw new Error(`Adapt the patch in past-defects.json. ${file} must contain this exactly once: ${find}`)
  const names = replacedNames()
  const load = ({ path }) => {
    const own = patches.filter(({ file }) => file === relative(root, path))
    const text = own.reduce((before, { find, replace }) => before.split(find).join(replace), read(path))
    return { contents: rebindable(text, names), loader: 'ts' }
  }
  await build({
    absWorkingDir: root,
    entryPoints: [join(here, 'thread.ts')],
    outfile,
    bundle: true,
    platform: 'node',
    logLevel: 'silent',
    external: Object.keys(JSON.parse(read(root, 'package.json')).dependencies).filter(
      (name) => name !== 'zod',
    ),
    define: {
      'import.meta.dirname': JSON.stringify(root),
      'import.meta.url': JSON.stringify(pathToFileURL(join(root, 'package.json'))),
    },
    banner: { js: '"use strict"; const rebinders = new Map()' },
    plugins: [{ name: 'stand-ins', setup: ({ onLoad }) => onLoad({ filter: /\.ts$/ }, load) }],
  })
  return outfile
}
