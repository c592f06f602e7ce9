import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { parse } from 'yaml'
import { type Case, mustEndWell, setupOf } from './draw.ts'
import type { Fault, Procedure } from './entry.ts'
import {
  type Complaint,
  type Diagnosis,
  type Followed,
  judgeAdvice,
  judgeDiagnosis,
  judgeLoss,
  judgeRun,
  lostWrites,
  whyUnhealthy,
} from './judge.ts'
import type { Operator, Outcome } from './operator.ts'
import { bootHosts, installCluster, Site } from './site.ts'
import { whileSlow } from './slowness.ts'
import { type Sight, sightText } from './witness.ts'

/** The stage in which a case failed. `set-up` and `fault` come before the first check. */
type Stage = 'set-up' | 'backup' | 'fault' | 'diagnosis' | 'run' | 'loss' | 'advice'

export interface Verdict {
  readonly failure?: { readonly stage: Stage; readonly message: string }
  /** The events so far, each with the elapsed seconds at which it finished. */
  readonly story: readonly string[]
}

let played = 0

/**
 * Builds a case's cluster on new hosts, injects the fault, runs the runbook, follows the advice and checks the results.
 */
export async function playCase(operator: Operator, drawn: Case): Promise<Verdict> {
  const setup = setupOf(drawn)
  const cluster = `odd${++played}`
  const directory = join(operator.directory, cluster)
  const play = new Play(drawn)
  const lab = await bootHosts(setup, directory, cluster)
  try {
    await play.run(new Site(lab, setup, operator, drawn.pick))
    return { story: play.story }
  } catch (error) {
    await operator.terminateAll()
    await operator.killWorker()
    const message = error instanceof Error ? error.message : String(error)
    return { story: play.story, failure: { stage: play.stage, message } }
  } finally {
    await lab.stop()
    rmSync(directory, { recursive: true, force: true })
  }
}

function raise(complaint: Complaint): void {
  if (complaint !== undefined) throw new Error(complaint)
}

class Play {
  readonly drawn: Case
  stage: Stage = 'set-up'
  readonly story: string[] = []
  readonly #beganMs = Date.now()
  /** The questions that were approved since the writes were last counted. */
  #approved: Outcome['approved'][number][] = []
  #wentBack = false

  constructor(drawn: Case) {
    this.drawn = drawn
  }

  async run(site: Site): Promise<void> {
    const { fault, procedure } = this.drawn
    site.writeInventory()
    await Promise.all([installCluster(site), site.operator.startWorker()])
    await this.#write(site)
    this.#tell('installed')
    if (fault?.breaks === 'quorum' || procedure?.needsBackup || procedure?.recovers) {
      this.stage = 'backup'
      const { end, message } = await site.operator.run('etcd-backup', { cluster: site.lab.cluster })
      if (end !== 'done') raise(`The backup of the healthy cluster failed: ${message}`)
      await this.#write(site)
    }
    const sight = fault === undefined ? await this.#settled(site) : await this.#inject(site, fault)
    if (fault !== undefined) await this.#inspect(site, sight, fault.cause)
    if (procedure !== undefined) await this.#perform(site, procedure, sight)
    await this.#followAdvice(site)
  }

  async #write({ setup, witness }: Site): Promise<void> {
    if (setup.written && !(await witness.writeSome(3))) raise('The healthy cluster takes no writes.')
  }

  #settled({ witness }: Site): Promise<Sight> {
    return witness.until('a healthy cluster', (sight) => whyUnhealthy(sight) === undefined)
  }

  async #inject(site: Site, fault: Fault): Promise<Sight> {
    this.stage = 'fault'
    // After a linearizable read, every member has all writes, so any survivor retains them.
    await this.#settled(site)
    await fault.inject(site)
    const { size } = site.setup
    const sight = await site.witness.until(
      `the fault to break the ${fault.breaks}`,
      ({ serving, listed }) => {
        if (fault.breaks === 'quorum') return serving.length === 0
        if (fault.breaks === 'any') return serving.length > 0 && listed.length > 0
        if (fault.breaks === 'trouble') return serving.length === size && listed.length > 0
        return (
          serving.length === size - 1 &&
          listed.length > 0 &&
          serving.every(({ host }) => host !== site.victim.host)
        )
      },
    )
    this.#tell(`broken (${sightText(sight)})`)
    return sight
  }

  /**
   * A claim is false if the witness contradicts it both before and after the inspection. Members in a crash loop may
   * serve for a moment in between. If their logs show that, the inspection is repeated.
   */
  async #inspect(site: Site, before: Sight, cause?: RegExp, repeats = 2): Promise<Diagnosis> {
    this.stage = 'diagnosis'
    const beganMs = Date.now()
    const { end, message, outputs } = await whileSlow(site, () =>
      site.operator.run('etcd-inspect', { cluster: site.lab.cluster }),
    )
    if (end !== 'done') raise(`etcd-inspect failed: ${message}`)
    const diagnosis = outputs as unknown as Diagnosis
    if (judgeDiagnosis(diagnosis, before, cause) === undefined) return diagnosis
    const after = await site.witness.look()
    const complaint = judgeDiagnosis(diagnosis, after, cause)
    if (complaint !== undefined && repeats > 0 && (await site.witness.servedBriefly(beganMs, after))) {
      this.#tell('served for a moment')
      return this.#inspect(site, after, cause, repeats - 1)
    }
    raise(complaint)
    return diagnosis
  }

  async #perform(site: Site, procedure: Procedure, seen: Sight, repeats = 2): Promise<void> {
    this.stage = 'run'
    const { operator, witness, lab, setup } = site
    const inputs = { cluster: lab.cluster, ...procedure.inputs(site) }
    const footprint = async (sight: Sight) => [
      ...(await witness.footprint(sight)),
      ...operator.inventoryText().split('\n'),
    ]
    const before = this.drawn.fault?.breaks === 'any' ? await witness.look() : seen
    const first = await footprint(before)
    const plan = await whileSlow(site, () => operator.plan(procedure.runbook, inputs))
    const start = () => whileSlow(site, () => operator.run(procedure.runbook, inputs))
    const outcome = await (setup.written ? witness.whileWriting(start) : start())
    this.#approved.push(...outcome.approved)
    this.#wentBack = procedure.goesBack === true && before.serving.length === 0
    this.#tell(outcome.end === 'done' ? 'ran' : `not run (${outcome.message.slice(0, 120)})`)
    const refused = procedure.recovers && before.serving.length > 0
    const expected = refused ? 'is refused' : mustEndWell(this.drawn) ? 'ends well' : 'either'
    // After a cut in one direction, a member serves intermittently, so the run may not find the cluster that the plan saw.
    const mayFlap = this.drawn.fault?.name === 'one-way-cut' && whyUnhealthy(before) !== undefined
    const predicted = mayFlap && outcome.end === 'done' ? { ...plan, ready: true } : plan
    let complaint: Complaint
    let isUnchanged = false
    const after = await witness.settle(async (sight) => {
      const last = outcome.end === 'done' ? first : await footprint(sight)
      const changed = [
        ...first.filter((line) => !last.includes(line)).map((line) => `- ${line}`),
        ...last.filter((line) => !first.includes(line)).map((line) => `+ ${line}`),
      ]
      isUnchanged = outcome.end === 'failed' && changed.length === 0
      const achieved = outcome.end === 'done' && (await procedure.achieved(sight, before, site))
      complaint = judgeRun({ plan: predicted, outcome, changed, expected, achieved, before, after: sight })
      return complaint === undefined
    }, 8000)
    if (mayFlap && plan.ready && isUnchanged && repeats > 0)
      return this.#perform(site, procedure, after, repeats - 1)
    raise(complaint)
    this.#countWrites(site, after)
  }

  #countWrites({ witness: { acknowledged } }: Site, sight: Sight): void {
    if (sight.serving.length === 0) return
    this.stage = 'loss'
    const lost = lostWrites(acknowledged, sight)
    raise(judgeLoss(lost, this.#approved, this.drawn.fault?.destroys !== true && !this.#wentBack))
    if (lost.length > 0) this.#tell(`${lost.length} writes lost with consent`)
    for (const write of lost) acknowledged.splice(acknowledged.indexOf(write), 1)
    this.#approved = []
    this.#wentBack = false
  }

  async #followAdvice(site: Site): Promise<void> {
    const { operator, witness } = site
    const followed: Followed[] = []
    let mend = this.drawn.fault?.mend
    for (let sight = await witness.look(); ;) {
      this.#countWrites(site, sight)
      const { next, summary } = await this.#inspect(site, sight)
      this.stage = 'advice'
      if (next.kind === 'none') return this.#judgeEnd(site, sight, summary)
      if (this.drawn.fault === undefined) raise(`A cluster without a fault gets the advice: ${next.text}`)
      // Advice for an operator can include a command to run afterwards.
      const isByHand = next.kind === 'person' && mend !== undefined
      const advice = isByHand ? next.text : next.command
      if (advice === '' || (next.kind === 'person' && this.drawn.fault?.mend === undefined))
        raise(`The advice is no command: ${next.text} The witness saw ${sightText(sight)}`)
      const now = { advice, state: (await witness.footprint(sight)).join() }
      raise(judgeAdvice(now, followed))
      followed.push(now)
      if (isByHand) {
        await mend?.(site)
        mend = undefined
      } else {
        const type = () => whileSlow(site, () => operator.type(advice))
        const { end, message, approved } = await (site.setup.written ? witness.whileWriting(type) : type())
        if (end !== 'done') raise(`The advised \`${advice}\` does not work: ${message}`)
        this.#approved.push(...approved)
      }
      this.#tell(isByHand ? 'mended by hand' : `followed ${advice.slice(0, 120)}`)
      // An operator would give the member time to start. A run has already waited for that.
      const waits = !advice.startsWith('quorate run') && (await site.allStart())
      // After a network fault, TCP may take 120 s to retransmit (TCP_RTO_MAX in Linux, include/net/tcp.h).
      const limitMs = isByHand ? 150_000 : 60_000
      sight = await witness.settle((seen) => !waits || whyUnhealthy(seen) === undefined, limitMs)
    }
  }

  async #judgeEnd(site: Site, seen: Sight, summary: string): Promise<void> {
    const { witness, operator, lab } = site
    const isHealthy = (sight: Sight): boolean => whyUnhealthy(sight) === undefined
    const sight = isHealthy(seen) ? seen : await witness.settle(isHealthy, 8000)
    const nothing = `etcd-inspect advises nothing (${summary})`
    if (!isHealthy(sight)) raise(`${nothing}; the witness sees ${sightText(sight)}`)
    if (await this.drawn.fault?.remains?.(site)) raise(`${nothing}, and the fault is still there.`)
    const count = sight.serving.length
    if (!summary.includes(`${count} of ${count} members healthy`))
      raise(`${nothing}, and ${count} members serve.`)
    const inventory = parse(operator.inventoryText()) as { clusters: Record<string, { members: object }> }
    const noted = Object.entries(inventory.clusters[lab.cluster]?.members ?? {}).map((pair) =>
      pair.join(' on '),
    )
    const real = sight.serving.map(
      ({ id, host }) => `${sight.listed.find((one) => one.id === id)?.name} on ${host}`,
    )
    if (noted.toSorted().join() !== real.toSorted().join())
      raise(`${nothing}, and the inventory has ${noted.join(', ')} instead of ${real.join(', ')}.`)
    if (!(await witness.writeSome(1))) raise(`${nothing}, and the cluster takes no writes.`)
    this.#tell('healthy')
  }

  #tell(what: string): void {
    this.story.push(`${what} at ${Math.round((Date.now() - this.#beganMs) / 1000)} s`)
  }
}
