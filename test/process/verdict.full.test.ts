import { execFileSync } from 'node:child_process'
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { basename, join } from 'node:path'
import { afterAll, afterEach, beforeAll, expect, jest, test } from '@jest/globals'
import type { Etcd3 } from 'etcd3'
import fc from 'fast-check'
import { parseSegmentName } from '../../activities/etcd/backup/continuous/piece.ts'
import { readBackups } from '../../cli/etcd/read-backups.ts'
import type { BackupVerdict } from '../../views/backup-verdict.ts'
import { campaignTest, seed } from '../support/breadth.ts'
import { restored, startFollower } from '../support/changes.ts'
import { allKeysOf, otherClient } from '../support/keys.ts'
import type { Copy } from '../../activities/etcd/recovery/survey/copy.ts'
import { type LabActions, startLabActions } from '../support/lab-actions.ts'
import { setBackup } from '../support/object-store.ts'
import { until } from '../support/until.ts'
import { editInventory } from '../support/managed.ts'
import { whyNoHostsLab } from '../../lab/hosts/requirements.ts'

/** The verdict, and the worker's watch, on a real etcd with two destinations and without Temporal. */
let at: LabActions
let client: Etcd3
let follower: ReturnType<typeof startFollower> | undefined
let [vaults, tests] = [['', ''], 0]

beforeAll(async () => {
  at = await startLabActions({ members: 1, spares: 2 })
  const { address, clientPort } = at.lab.host('h1')
  client = otherClient(`${address}:${clientPort}`)
})
afterEach(async () => {
  jest.restoreAllMocks()
  await follower?.stop()
})
afterAll(async () => {
  client?.close()
  await at?.close()
})

function useNewDestinations(continuous: boolean) {
  vaults = ['near', 'far'].map((name) => join(at.root, `${name}-${++tests}`))
  const places = { near: { host: 'h2', directory: vaults[0] }, far: { host: 'h3', directory: vaults[1] } }
  setBackup(at.lab.inventory, { places, continuous })
}

const verdictNow = async (verify = false) =>
  (await readBackups(at.inventory(), ['demo'], verify))[0]?.verdict ??
  Promise.reject(new Error('There is no verdict.'))
const inShort = ({ answer, problems }: BackupVerdict) => [
  answer,
  ...problems.map((one) => `${one.code} ${one.destination}`.trim()),
]
const backUp = async () => {
  await client.put('backups').value(String(Math.random()))
  return basename((await at.act('etcd.backup'))['path'])
}
const damage = (file: string) => writeFileSync(file, readFileSync(file).fill(7, 20, 40))
const filesIn = (vault: string) =>
  readdirSync(vault, { recursive: true, encoding: 'utf8' })
    .filter(
      (name) =>
        /\.db(\.json)?$/.test(name) ||
        (parseSegmentName(basename(name))?.first ?? 1) <= (parseSegmentName(basename(name))?.last ?? 0),
    )
    .toSorted()

const bestBackupIn = ({ copies }: Record<string, Copy[]>) =>
  basename(copies?.find(({ kind }) => kind === 'backup')?.path ?? '')

test('damage is remembered until the file is repaired or a newer backup exists', async () => {
  useNewDestinations(false)
  expect(inShort(await verdictNow())).toEqual(['no', 'backup-none'])
  const [older, newest] = [await backUp(), await backUp()]
  const [near = '', far = ''] = vaults.map((vault) => join(vault, newest))
  expect(inShort(await verdictNow())).toEqual(['yes'])
  damage(near)
  expect(inShort(await verdictNow())).toEqual(['doubt', 'backup-unverified h2'])
  await verdictNow(true)
  expect(inShort(await verdictNow())).toEqual(['doubt', 'backup-single-copy h3', 'backup-damaged h2'])
  cpSync(far, near)
  await verdictNow(true)
  expect(inShort(await verdictNow())).toEqual(['yes'])
  // A restore finds it this time.
  for (const [host, path] of [
    ['h2', near],
    ['h3', far],
  ] as const) {
    damage(path)
    await expect(at.act('snapshot.distribute', { host, path, to: ['h1'] }, { run: host })).rejects.toThrow(
      /does not match/,
    )
  }
  const { backupVerdict, findings } = await at.act('etcd.survey')
  expect([backupVerdict.answer, basename(backupVerdict.restorable.path)]).toEqual(['doubt', older])
  expect(findings).toContainEqual(
    expect.objectContaining({
      code: 'backup-damaged',
      remedy: expect.objectContaining({ runbook: 'etcd-backup' }),
    }),
  )
  expect(bestBackupIn(await at.act('recover.survey', { defer: 'backups' }))).toBe(older)
  await backUp()
  expect((await verdictNow()).answer).toBe('yes')
})

test("a listing is whole beside 20,000 of other clusters' files, and with 1,500 of its own", async () => {
  useNewDestinations(false)
  const [file, [vault = '']] = [await backUp(), vaults]
  const manifest = JSON.parse(readFileSync(join(vault, `${file}.json`), 'utf8'))
  for (let number = 0; number < 21_500; number++) {
    const cluster = number < 1500 ? 'demo' : number % 2 ? 'demo-eu' : 'shop'
    const name = `${cluster}-r000000000000-${String(number).padStart(10, '0')}.db`
    // Reading another cluster's manifest would show up as an invalid one.
    const own = { ...manifest, file: name, revision: 0, sequence: 0, storedBytes: 0 }
    writeFileSync(join(vault, `${name}.json`), cluster === 'demo' ? JSON.stringify(own) : '')
  }
  const { count, backups, newest, unknown } = await at.act('backup.list', { verify: 1 })
  expect([count, backups.length, basename(newest.path), unknown]).toEqual([1502, 200, file, []])
  rmSync(vault, { recursive: true })
})

campaignTest('on real files with random faults, a restore delivers what the verdict promises', async () => {
  useNewDestinations(true)
  follower = startFollower(at)
  await follower.untilWhole()
  for (let step = 0; step < 6; step++) {
    await (step === 2 ? backUp() : client.put(`key/${step % 4}`).value(String(step)))
    await follower.untilWhole()
  }
  await follower.stop()
  const fault = fc.record({ pick: fc.nat(), isLost: fc.boolean(), where: fc.constantFrom([0], [1], [0, 1]) })
  for (const vault of vaults) cpSync(vault, `${vault}.kept`, { recursive: true })
  for (const faults of fc.sample(fc.array(fault, { minLength: 2, maxLength: 4 }), {
    seed,
    numRuns: 20,
  })) {
    for (const { pick, isLost, where } of faults)
      for (const vault of where.map((index) => vaults[index] ?? '')) {
        const files = filesIn(`${vault}.kept`)
        const file = join(vault, files[pick % files.length] ?? '')
        if (existsSync(file)) (isLost ? rmSync : damage)(file)
      }
    await verdictNow(true)
    const { restorable } = await verdictNow()
    if (restorable) {
      const { revision } = restorable
      expect((await restored(at, { revision })).keys).toEqual(await allKeysOf(client, revision))
    } else await expect(restored(at, {})).rejects.toThrow(/no intact backup/)
    for (const vault of vaults) {
      rmSync(vault, { recursive: true })
      cpSync(`${vault}.kept`, vault, { recursive: true })
    }
  }
})

test.each([
  [
    'a segment',
    true,
    'backup-gap',
    (vault: string) =>
      rmSync(
        join(
          vault,
          filesIn(vault)
            .filter((name) => name.endsWith('.gz'))
            .at(-2) ?? '',
        ),
      ),
  ],
  [
    'a destination',
    false,
    'backup-destination-behind',
    (vault: string) => rmSync(vault, { recursive: true }),
  ],
  [
    'every copy',
    false,
    'backup-missing',
    () => vaults.forEach((vault) => rmSync(vault, { recursive: true })),
  ],
  [
    'the content of a snapshot',
    false,
    'backup-damaged',
    (vault: string) => damage(join(vault, filesIn(vault).findLast((name) => name.endsWith('.db')) ?? '')),
  ],
])(
  'the worker notices the loss of %s, says so and takes a new backup',
  async (_what, continuous, code, lose) => {
    useNewDestinations(continuous)
    if (!continuous) await backUp()
    const told: string[] = []
    const { verdicts, untilWhole } = (follower = startFollower(at, told, undefined, 500))
    if (continuous)
      await untilWhole().then(async () =>
        client
          .put('lost')
          .value('x')
          .then(() => untilWhole()),
      )
    // The next segment shows the gap at once.
    if (continuous)
      await client
        .put('next')
        .value('x')
        .then(() => untilWhole())
    await until('the answer yes', () => verdicts.at(-1)?.answer === 'yes')
    const before = verdicts.at(-1)?.restorable?.path
    lose(vaults[1] ?? '')
    await until('the problem', () =>
      verdicts.some(({ problems }) => problems.some((one) => one.code === code)),
    )
    await until(
      'a new backup',
      () => verdicts.at(-1)?.answer === 'yes' && verdicts.at(-1)?.restorable?.path !== before,
    )
    expect(told.join()).toMatch(/take a new backup/)
  },
)

const withMounts = whyNoHostsLab() === undefined ? test : test.skip

withMounts('changes are not stored on a disk that has only the space that etcd needs', async () => {
  useNewDestinations(true)
  const disk = join(at.root, 'small')
  mkdirSync(disk)
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=300m', 'small', disk])
  const original = readFileSync(at.lab.inventory, 'utf8')
  try {
    editInventory(at.lab.inventory, ['hosts', 'h3', 'etcd', 'dataDir'], join(disk, 'etcd'))
    editInventory(at.lab.inventory, ['clusters', 'demo', 'backup', 'places', 'far', 'directory'], disk)
    follower = startFollower(at)
    await follower.untilWhole()
    await client.put('room').value('x')
    await follower.untilWhole(Date.now() + 2000)
    await follower.stop()
    expect(readdirSync(disk)).not.toContain('demo.changes')
  } finally {
    writeFileSync(at.lab.inventory, original)
    execFileSync('umount', [disk])
  }
})

/** Shifts this process's clock, but not that of the hosts. */
const realNow = Date.now.bind(Date)
const shiftClock = (byMs: number) => jest.spyOn(Date, 'now').mockImplementation(() => realNow() + byMs)

async function writeAndNote(value: string): Promise<string> {
  await client.put('clock').value(value)
  await follower?.untilWhole(realNow() + 1500)
  const time = new Date(realNow()).toISOString()
  await follower?.untilWhole(realNow() + 1000)
  return time
}

const valueAt = async (time: string) => {
  const { revision } = await at.act('backup.point', { time, verify: false })
  return (await client.kv.range({ key: Buffer.from('clock'), revision })).kvs[0]?.value.toString()
}

campaignTest("times stay right while the worker's clock jumps", async () => {
  useNewDestinations(true)
  follower = startFollower(at)
  await follower.untilWhole()
  const times: string[] = []
  for (const byMs of [7_200_000, -7_200_000, 0]) {
    shiftClock(byMs)
    times.push(await writeAndNote(String(byMs)))
  }
  await writeAndNote('later')
  expect(await Promise.all(times.map(valueAt))).toEqual(['7200000', '-7200000', '0'])
})

campaignTest(
  "times are refused while the worker's clock differs from the members', but nothing is lost",
  async () => {
    useNewDestinations(true)
    shiftClock(-7_200_000)
    follower = startFollower(at)
    await follower.untilWhole(realNow())
    const time = await writeAndNote('skewed')
    const { header } = await client.put('clock').value('last')
    await follower.untilWhole(realNow() + 1000)
    expect(inShort(await verdictNow())).toEqual(['yes', 'backup-clock-differs'])
    await follower.stop()
    jest.restoreAllMocks()
    await expect(valueAt(time)).rejects.toThrow(/A clock was wrong/)
    expect((await verdictNow()).restorable?.revision).toBe(Number(header.revision))
  },
)

test('a recovery records the damage that it finds, and notices a newer backup that was out of reach', async () => {
  useNewDestinations(false)
  const [older, newest] = [await backUp(), await backUp()]
  const [near = '', far = ''] = vaults
  damage(join(near, newest))
  renameSync(far, `${far}.off`)
  writeFileSync(far, '')
  const survey = await at.act('recover.survey')
  expect([bestBackupIn(survey), survey['unlisted']]).toEqual([older, ['h3']])
  expect(inShort(await verdictNow())).toContain('backup-damaged h2')
  const decision = await at.act('recover.decide', { survey, way: 'snapshot', accepts: 'serving' })
  const recheck = async () => (await at.act('recover.recheck', { decision }))['problems']
  expect(await recheck()).toEqual([])
  rmSync(far)
  renameSync(`${far}.off`, far)
  expect(await recheck()).toEqual([expect.stringMatching(/^h3 can be reached again/)])
})

test('the backup knows the owner once no host does', async () => {
  useNewDestinations(false)
  const file = await backUp()
  const { owner } = JSON.parse(readFileSync(join(vaults[0] ?? '', `${file}.json`), 'utf8'))
  expect(owner).toMatch(/^[\w-]+:[\w-]+$/)
  await at.lab.run('h1', 'etcd-stop')
  rmSync(at.lab.host('h1').layout.dataDir, { recursive: true })
  expect(await at.act('recover.survey')).toMatchObject({ owner, backupVerdict: { answer: 'yes' } })
})
