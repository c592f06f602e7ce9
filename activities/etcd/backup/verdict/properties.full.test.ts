import { expect, test } from '@jest/globals'
import fc from 'fast-check'
import { inCampaign, seed } from '../../../../test/support/breadth.ts'
import {
  type BackupStory,
  backupStories,
  firstMs,
  playStory,
} from '../../../../test/support/generated-backups.ts'
import { RefusedError } from '../../../common/failure.ts'
import { sha256Of } from '../../../common/sha256.ts'
import { changesOf } from '../continuous/changes-of.ts'
import { requirePoint } from '../continuous/find-point.ts'
import { listHoldings } from '../continuous/holdings.ts'
import { latest, type RestorePoint } from '../continuous/point.ts'
import { readRepository } from '../snapshots/repository.ts'
import { describeBackups } from '../snapshots/view.ts'
import { assessBackups } from './assess.ts'
import { verifySegments } from './reread.ts'

type Played = Awaited<ReturnType<typeof playStory>>

const runs = { seed, numRuns: inCampaign ? 5000 : 200 }

/** Judges from a new listing, so that only what a check has recorded counts. */
async function verdictOf(played: Played, verify: boolean) {
  const { context, cluster, nowMs } = played
  if (verify) {
    const { found } = await describeBackups(context, await readRepository(context, cluster), Infinity)
    await verifySegments(
      played,
      await listHoldings(
        context,
        cluster,
        found,
        found.backups.map(({ manifest }) => manifest),
      ),
    )
  }
  const found = await readRepository(context, cluster)
  return (await assessBackups(played, found, { now: { ms: nowMs }, isServing: false })).verdict
}

/** Restores from the files, with the code that a restore uses. */
async function restore({ context, cluster, buckets }: Played, point: RestorePoint) {
  const bucket = buckets.get(point.host as '@a')
  const bytes = bucket?.get(point.path) ?? Buffer.alloc(0)
  expect(sha256Of(bytes)).toBe(JSON.parse(String(bucket?.get(`${point.path}.json`))).sha256)
  const { keys } = JSON.parse(bytes.toString())
  for await (const { revisions } of changesOf(context, cluster, point))
    for (const [key, value] of revisions.flatMap(({ events }) => events)) keys[key] = value
  return keys
}

const find = ({ context, cluster, nowMs }: Played, target: object, read: 'all' | 'end') =>
  requirePoint(context, cluster, {
    timeline: '',
    read,
    target: Object.assign(Object.create(latest), target, { nowMs }),
  })

async function expectKept(story: BackupStory, verify: boolean) {
  const played = await playStory(story)
  const { answer, restorable } = await verdictOf(played, verify)
  const { context, cluster, moments } = played
  const found = await requirePoint(context, cluster, { timeline: '', read: 'end', target: latest }).catch(
    (error) => {
      if (!(error instanceof RefusedError)) throw error
    },
  )
  expect(answer === 'no').toBe(restorable === null)
  if (answer === 'yes') expect(found?.point.path).toBe(restorable?.path)
  if (!restorable || !found) return
  const { point } = found
  const at = moments.findIndex((one) => one.clusterId === point.clusterId && one.revision === point.revision)
  expect(await restore(played, point)).toEqual(moments[at]?.keys)
  if (answer !== 'yes') return
  expect(point.revision).toBeGreaterThanOrEqual(restorable.revision)
  // No listing shows a wrong clock at the very end of what is left.
  if (!story.step)
    expect(moments[at + 1]?.ms ?? Infinity).toBeGreaterThanOrEqual(Date.parse(restorable.until))
}

test('after a verification, a restore delivers what the verdict promises', async () => {
  await expect(
    fc.assert(
      fc.asyncProperty(backupStories, (story) => expectKept(story, true)),
      runs,
    ),
  ).resolves.toBeUndefined()
})

test('a listing is enough to account for lost files', async () => {
  await expect(
    fc.assert(
      fc.asyncProperty(backupStories, (story) =>
        expectKept({ ...story, faults: story.faults.map((one) => ({ ...one, kind: 'lost' })) }, false),
      ),
      runs,
    ),
  ).resolves.toBeUndefined()
})

test('intact backups are recoverable up to the last write, whatever the clock did', async () => {
  await expect(
    fc.assert(
      fc.asyncProperty(backupStories, async (story) => {
        const played = await playStory({ ...story, faults: [] })
        const { answer, restorable } = await verdictOf(played, false)
        const isLast = restorable?.revision === played.moments.at(-1)?.revision
        expect([answer, isLast]).toEqual(story.step && answer === 'doubt' ? ['doubt', isLast] : ['yes', true])
      }),
      runs,
    ),
  ).resolves.toBeUndefined()
})

test('a restore to a time is right or refused, and is refused only for a reason', async () => {
  await expect(
    fc.assert(
      fc.asyncProperty(backupStories, fc.nat(), fc.constantFrom('all', 'end'), async (story, pick, read) => {
        const played = await playStory(story)
        const timeMs = firstMs + 5000 + 10_000 * (pick % ((played.endMs - firstMs) / 10_000))
        const restored = await find(played, { timeMs }, read)
          .then(({ point }) => restore(played, point))
          .catch((error) => {
            if (error.matcherResult || (!story.step && story.faults.length === 0)) throw error
          })
        if (restored) expect(restored).toEqual(played.moments.findLast(({ ms }) => ms <= timeMs)?.keys)
      }),
      runs,
    ),
  ).resolves.toBeUndefined()
})
