import { appendFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { type Diagnosis, type Followed, judgeAdvice, lostWrites, whyUnhealthy } from '../judge.ts'
import type { Operator, Outcome } from '../operator.ts'
import { ordinarySetup, type Setup } from '../setup.ts'
import { bootHosts, installCluster, Site } from '../site.ts'
import { keepOldState, mountDisks } from './accidents.ts'
import type { Sequence } from './draw.ts'

let played = 0

/** Lets a sequence of accidents happen on new hosts, and follows the advice. Throws if the outcome is wrong. */
export async function playSequence(operator: Operator, sequence: Sequence, story: string[]): Promise<void> {
  const auth = sequence.password ? 'password' : 'none'
  const setup: Setup = { ...ordinarySetup(), clientTls: 'none', peerTls: 'none', auth }
  const cluster = `sequence${++played}`
  const directory = join(operator.directory, cluster)
  const lab = await bootHosts(setup, directory, cluster)
  try {
    await play(new Site(lab, setup, operator, sequence.pick), sequence, story)
  } catch (error) {
    await operator.terminateAll()
    await operator.killWorker()
    throw error
  } finally {
    await lab.stop()
    rmSync(directory, { recursive: true, force: true })
  }
}

async function play(site: Site, { accidents, password }: Sequence, story: string[]): Promise<void> {
  const { operator, witness } = site
  const inOldState = await prepare(site)
  const backedUp = [...witness.acknowledged]
  await witness.writeSome(3)
  for (const { happen } of accidents) {
    await happen(site)
    await untilQuiet(site)
    // Clients write to whichever member accepts it.
    await Promise.all(site.places.map(() => witness.write()))
  }
  if (password) await operator.killWorker().then(() => operator.startWorker())
  const holders = await findHolders(site)
  const approved = await followAdvice(site, story)
  if (story.length > 0 && accidents.every(({ harmless }) => harmless))
    throw new Error('A healthy cluster got advice.')
  const sight = await witness.until('a healthy cluster', (seen) => whyUnhealthy(seen) === undefined)
  // Members that went back to the old state can collect more writes than the backup has. Only one of the two histories
  // can be restored, and the longer one loses less.
  const keptLongerHistory =
    !story.some((step) => step.includes('etcd-accept-loss')) &&
    approved.some(({ message }) => message.includes('the backup ')) &&
    sight.serving.every(({ keys = [] }) => keys.length >= backedUp.length)
  const essential = lostWrites(keptLongerHistory ? inOldState : backedUp, sight)
  if (essential.length > 0)
    throw new Error(
      `${essential.length} writes are lost that the first backup has. ${approved.map(({ message }) => message).join()}`,
    )
  const unannounced = lostWrites(witness.acknowledged, sight).filter(({ key }) => {
    const copies = holders.filter(({ keys }) => keys.includes(key))
    return (
      copies.length > 0 && !copies.some(({ name }) => approved.some(({ message }) => message.includes(name)))
    )
  })
  if (unannounced.length === 0) return
  const where = unannounced.map(
    ({ key }) => `${key} (${holders.flatMap(({ name, keys }) => (keys.includes(key) ? name : [])).join()})`,
  )
  throw new Error(
    `No question named a copy of ${where.join(', ')}: ${approved.map(({ message }) => message).join(' | ')}`,
  )
}

/** Installs the cluster, keeps an early state, and takes a later backup to the spare. Returns that state's writes. */
async function prepare(site: Site) {
  const { operator, witness, lab, victim } = site
  site.writeInventory()
  appendFileSync(
    operator.inventory,
    `    backup: { host: ${site.spare().host}, directory: /backup, keep: 1 }\n`,
  )
  await Promise.all([installCluster(site), operator.startWorker()])
  const puts = Array.from({ length: 100 }, (_, at) => `put bulk/${at} x\n`).join('')
  await witness.etcdctl(victim, ['txn'], `\n${puts}\n\n`)
  await witness.writeSome(2)
  const inOldState = [...witness.acknowledged]
  await keepOldState(site)
  await witness.writeSome(4)
  const { end, message } = await operator.run('etcd-backup', { cluster: lab.cluster })
  if (end !== 'done') throw new Error(`The backup of the healthy cluster failed: ${message}`)
  return inOldState
}

/** Waits until no member is still starting. A member without quorum never finishes, so the wait is limited. */
const untilQuiet = (site: Site) =>
  site.onMembers(
    'for _ in $(seq 25); do [ -n "$(systemctl show --value --property=Job "$unit")" ] || break; sleep 0.2; done',
  )

/** Searches the files of each member and of the backups for the witness's keys. `name` is what a question must say. */
async function findHolders(site: Site) {
  const search = (paths: string) =>
    `find ${paths} -type f ! -name '*.tmp' -exec head -qc 2000000 {} + 2>/dev/null | grep -aoE 'witness/[0-9]+' | sort -u`
  const [backups, ...members] = await Promise.all([
    site.shell(site.spare(), search('/backup')),
    ...site.members.map((place) => site.shell(place, search('"$data/member" /srv/disk'))),
  ])
  return [
    { name: 'the backup ', keys: backups.split('\n') },
    ...site.members.map(({ host }, at) => ({
      name: `data on ${host}`,
      keys: members[at]?.split('\n') ?? [],
    })),
  ]
}

/** Runs the next command until nothing is urgent, and returns the questions that were approved. */
async function followAdvice(site: Site, story: string[]): Promise<Outcome['approved']> {
  const { operator, witness, lab } = site
  const [followed, approved]: [Followed[], Outcome['approved'][number][]] = [[], []]
  const entries = async () => (await witness.look()).listed.map(({ id, name }) => `${id} ${name}`).toSorted()
  for (;;) {
    const before = await entries()
    const inspected = await operator.run('etcd-inspect', { cluster: lab.cluster })
    if (inspected.end !== 'done') throw new Error(`etcd-inspect failed: ${inspected.message}`)
    const { next, findings } = inspected.outputs as unknown as Diagnosis & { findings: { code: string }[] }
    if (next.kind === 'none') return approved
    const mounts = next.kind === 'person' && next.text.includes('not mounted') && (await mountDisks(site))
    story.push(`${findings[0]?.code}: ${mounts ? 'mount' : next.command}`)
    if (mounts) continue
    if (next.command === '') throw new Error(`The advice is no command: ${next.text}`)
    const now = { advice: next.command, state: (await witness.footprint(await witness.look())).join() }
    const circle = judgeAdvice(now, followed)
    if (circle) throw new Error(circle)
    followed.push(now)
    // The witness waits for a healthy cluster itself.
    const soaks = /^quorate run etcd-(recover|restore-over|start-members|re(place|move)-member) /.test(
      next.command,
    )
    const outcome = await operator.type(soaks ? `${next.command} -i stable=1s` : next.command)
    // A crashing copy of a peer can come up and rename that peer's entry, which outdates the advice.
    if (outcome.end === 'failed' && isRenamed(before, await entries())) continue
    if (outcome.end !== 'done')
      throw new Error(`${next.command} does not work: ${outcome.message} The advice: ${next.text}`)
    if (next.command.includes('etcd-restore-over') && outcome.approved.length !== 1)
      throw new Error(`It asked ${outcome.approved.length} times: ${outcome.approved.at(-1)?.message}`)
    approved.push(...outcome.approved)
  }
}

/** True if the same member IDs have other names. No run does that. */
function isRenamed(before: readonly string[], after: readonly string[]): boolean {
  const ids = (entries: readonly string[]) => entries.map((entry) => entry.split(' ')[0]).join()
  return ids(before) === ids(after) && before.join() !== after.join()
}
