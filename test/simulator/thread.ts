import { parentPort, workerData } from 'node:worker_threads'
import { installClock } from './clock.ts'
import { reached } from './coverage.ts'
import { signatureOf, verdictOf } from './judge/violation.ts'
import { startWorker } from './seams/worker.ts'
import type { Failure, Outcome, Series } from './series.ts'
import { installSignals } from './signals.ts'
import { drawStory } from './story/draw.ts'
import { play, type Played } from './story/play.ts'
import { shrink } from './story/shrink.ts'
import type { Story } from './story/story.ts'

/** Plays one series in a thread of its own. */

const progressStep = 50

// oxlint-disable-next-line unicorn/require-post-message-target-origin -- a thread has no origin
const tell = (message: { more: number } | { outcome: Outcome }) => parentPort?.postMessage(message)

function failuresIn({ violations, lines }: Played, seed: number): readonly Failure[] {
  return violations.map((one) => {
    const signature = signatureOf(one)
    const story = [...lines.slice(0, one.atLine), verdictOf(one)]
    return { signature, seeds: [seed], lines: story }
  })
}

async function shrunk(failure: Failure): Promise<Failure> {
  const [seed = 0] = failure.seeds
  const sameIn = async (story: Story) =>
    failuresIn(await play(story), seed).find(({ signature }) => signature === failure.signature)
  const short = await shrink(drawStory(seed), async (story) => (await sameIn(story)) !== undefined)
  const { lines = ['The seed does not fail again, so stories affect each other.'] } =
    (await sameIn(short)) ?? {}
  return { ...failure, lines }
}

async function playSeries({
  seeds,
  patches = [],
  stopsEarly,
  tells,
  shrinks = [],
}: Series): Promise<Outcome> {
  await startWorker(patches)
  installClock()
  installSignals()
  // Errors are how the product reports a silent host, and their stacks would take much of the time.
  Error.stackTraceLimit = 0
  const [failures, told]: [Failure[], Outcome['told'][number][]] = [[], []]
  let played = 0
  for (const seed of seeds) {
    const story = drawStory(seed)
    const course = await play(story)
    const own = failuresIn(course, seed)
    failures.push(...own)
    played++
    if (played % progressStep === 0) tell({ more: progressStep })
    if (tells) told.push({ story, ...course })
    if (stopsEarly && own.length > 0) break
  }
  for (const failure of shrinks) failures.push(await shrunk(failure))
  return { played, failures, reached, told }
}

void playSeries(workerData as Series).then((outcome) => tell({ outcome }))
