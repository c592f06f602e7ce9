import { clusterNamed } from '../../../activities/common/look-up.ts'
import type { Json } from '../../../dsl/util/json.ts'
import type { ActionCall, DecisionKind, Failure, Waiting } from '../../../workflows/contract/ports.ts'
import { StepFailure } from '../../../workflows/interpreter/failure.ts'
import { describeEnd } from '../../../workflows/interpreter/run-end.ts'
import { nowMs, pass } from '../clock.ts'
import { reach, sources } from '../coverage.ts'
import { judgeInspection, judgeQuestion, judgeResult, type Survey } from '../judge/honesty.ts'
import { judgeOpening } from '../judge/opening.ts'
import { Judge } from '../judge/judge.ts'
import type { Write } from '../judge/truth.ts'
import { inspections, inventoryNow } from '../seams/worker.ts'
import { accidents, most, type Scene } from '../world/accidents.ts'
import { holdsKey } from '../world/data.ts'
import { propose, serves, settle } from '../world/raft.ts'
import { powerOff } from '../world/service.ts'
import { cluster, type Host, hostNamed, useNextDir, type World } from '../world/world.ts'
import { type Ending, isReadyToRun, runRunbook, Terminated } from './run.ts'
import type { Mishap, Story, Task, Trouble } from './story.ts'

/** An inspection or run that is compared with the same story on real hosts. */
export type Milestone =
  | { readonly kind: 'inspection'; readonly findings: readonly string[] }
  | {
      readonly kind: 'run'
      readonly runbook: string
      readonly end: string
      readonly sources: readonly string[]
      /** The host of the last source that was offered; "" if there is none. */
      readonly sourceHost: string
    }

const namesOf = (hosts: readonly Host[]): string => hosts.map(({ name }) => name).join(', ') || 'no host'

/** One story in progress: its clients, its accidents and its runs, all in front of the judge. */
export class Session {
  readonly judge: Judge
  readonly lines: string[]
  readonly milestones: Milestone[] = []
  readonly world: World
  readonly story: Story
  #troubles: readonly Trouble[] = []
  #answers: number[] = []
  #isCareless = false
  #moment = 0
  #rounds = 0

  constructor(world: World, story: Story) {
    this.world = world
    this.story = story
    this.judge = new Judge(world, () => clusterNamed(inventoryNow(), cluster))
    this.lines = this.judge.lines
  }

  /** Sets what goes wrong in the following runs. */
  begin({ troubles, answers }: Pick<Task, 'troubles' | 'answers'>): void {
    this.#troubles = troubles
    this.#answers = [...answers]
    this.#isCareless = answers.length > 0
    this.#moment = 0
  }

  get isUntroubled(): boolean {
    return this.#troubles.length === 0 && !this.#isCareless
  }

  sceneAround(index: number): Scene {
    const { members: byName, spares } = this.judge.cluster()
    const hosts = Object.values(byName)
      .toSorted()
      .map((name) => hostNamed(this.world, name))
    const members = [...hosts.slice(index % hosts.length), ...hosts.slice(0, index % hosts.length)]
    return { world: this.world, members, spare: this.world.hosts.find(({ name }) => spares.includes(name)) }
  }

  /** A client writes one key through each host that accepts it. */
  write(hosts = this.world.hosts): void {
    const { world, story, judge } = this
    const round = ++this.#rounds
    for (const { name, process } of hosts) {
      if (!process?.leader || !serves(process)) continue
      pass(1000)
      const [key, lease] = [
        `w${round}/${name}`,
        story.locks ? `client ${String(nowMs()).slice(4)}` : undefined,
      ]
      const isCommitted = propose(world, process.leader, { kind: 'put', key, ...(lease && { lease }) })
      if (isCommitted && serves(process))
        judge.acknowledge({ key, lease, atMs: nowMs(), clusterId: process.data.clusterId })
    }
    settle(world)
    judge.afterWrites()
  }

  strike({ accident, host }: Mishap, scene = this.sceneAround(host), indent = ''): void {
    const { says, happen } = accidents[accident]
    const { members, spare } = scene
    const hosts = {
      ONE: members.slice(0, 1),
      OTHERS: members.slice(1),
      MOST: most(scene),
      SPARE: spare ? [spare] : [],
    }
    this.byHand(
      indent + says.replace(/ONE|OTHERS|MOST|SPARE/g, (word) => namesOf(hosts[word as keyof typeof hosts])),
      () => happen(scene),
      /^(all-on|one-rebooted)$/.test(accident),
    )
  }

  byHand(line: string, act: () => unknown, isBoot = false): void {
    this.lines.push(line)
    act()
    for (const host of this.world.hosts) this.#forgetDirectory(host)
    settle(this.world)
    this.judge.afterAccident(isBoot)
  }

  /** Without a process and a log, nothing shows that a member has used another directory than its configuration names. */
  #forgetDirectory(host: Host): void {
    const { process, obstacles, nextDir, data, name } = host
    if (process || !obstacles.has('no-journal') || nextDir !== this.judge.cluster().etcd[name]?.dataDir)
      return
    useNextDir(host)
    for (const write of this.judge.writes)
      write.isSettled ||=
        data !== undefined && holdsKey(data, write.key) && !(host.data && holdsKey(host.data, write.key))
  }

  async inspect(): Promise<Survey | undefined> {
    const outputs: Json[] = []
    this.judge.noteReach()
    const end = await runRunbook(
      'etcd-inspect',
      {},
      {
        async around(_call, perform) {
          const output = await perform()
          outputs.push(output)
          return output
        },
        answer: () => 'abort',
      },
    )
    const survey = outputs[0] as Survey | undefined
    if (!survey || end.kind !== 'done') {
      this.judge.report('crash', 'etcd-inspect', endText(end))
      return undefined
    }
    inspections.unshift(survey)
    const findings = survey.findings.filter(({ severity }) => severity === 'urgent').map(({ code }) => code)
    for (const { code } of survey.findings) reach('findings', code)
    for (const { code } of survey.etcd.findings) reach('findings', code)
    this.milestones.push({ kind: 'inspection', findings })
    this.lines.push(
      findings[0]
        ? `Inspection (${findings.join(', ')}): ${survey.next.text}`
        : 'Inspection: nothing is urgent.',
    )
    judgeInspection(this.judge, survey)
    judgeOpening(this.judge, survey)
    return survey
  }

  /** Runs a runbook. The operator makes true what the command confirms, by powering off the hosts that it names. `isPlanned`: an inspection has just accepted its plan. */
  async run(
    runbook: string,
    inputs: Readonly<Record<string, string>> = {},
    isAdvised = true,
    isPlanned = false,
  ): Promise<Ending> {
    const { judge, world } = this
    const confirmed = world.hosts.filter(({ name }) =>
      inputs['acknowledgeUnreachable']?.split(',').includes(name),
    )
    const stillOn = confirmed.filter(({ isOn }) => isOn)
    if (stillOn.length > 0)
      this.byHand(`The operator powers off ${namesOf(stillOn)}.`, () =>
        stillOn.forEach((one) => powerOff(one)),
      )
    for (const { name } of confirmed) judge.confirmedOff.add(name)
    this.lines.push(
      `The operator runs ${[runbook, ...Object.entries(inputs).map((pair) => pair.join('='))].join(' ')}.`,
    )
    judge.noteReach()
    const run = {
      runbook,
      isAdvised,
      sources: new Set<string>(),
      sourceHost: '',
      approved: [],
      tried: new Set<string>(),
      isTerminated: false,
      cause: runbook,
      questions: 0,
      isReady:
        this.isUntroubled && ((isPlanned && stillOn.length === 0) || (await isReadyToRun(runbook, inputs))),
    }
    const clusters = new Set(judge.writes.map(({ clusterId }) => clusterId))
    // The run's own questions do not excuse its result.
    const owed = judge.owed().map((write) => ({ ...write }))
    const end = await runRunbook(runbook, inputs, {
      around: (call, perform, changes) =>
        changes ? this.#change(run, call, perform) : this.#attempt(call, perform),
      answer: (waiting) => this.#answer(run, waiting),
    })
    this.lines.push(`  ${endText(end)}`)
    this.milestones.push({
      kind: 'run',
      runbook,
      end: end.kind,
      sources: [...run.sources],
      sourceHost: run.sourceHost,
    })
    if ('failure' in end) this.#judgeRefusal(run, end.failure)
    if ('failure' in end && end.failure.code) reach('refusals', end.failure.code)
    reach('runbooks', runbook)
    const givesUp = run.sources.size > 0 || (runbook === 'etcd-accept-loss' && run.approved.length > 0)
    if (givesUp && end.kind !== 'done') judge.circumstances.add('after an unfinished restore')
    if (end.kind !== 'done' && judge.writes.some(({ clusterId }) => !clusters.has(clusterId)))
      judge.circumstances.add('after a rollback of a restore that had served')
    judge.afterChange(run.cause)
    if (end.kind === 'done') judgeResult(judge, runbook, end.outputs, owed)
    return end
  }

  /** Only the first failure of a run counts, because it changes what the plan had assumed. */
  #judgeRefusal(run: RunState, { kind, code, step, message }: Failure): void {
    if (run.isReady && kind === 'refused')
      this.judge.report(
        'ready-but-refused',
        `${run.runbook} at ${code ?? step.replace(/\[.*?\]/g, '')}`,
        message,
      )
    run.isReady = false
  }

  async #attempt(call: ActionCall, perform: () => Promise<Json>): Promise<Json> {
    return perform().catch((error: unknown) => {
      if (error instanceof StepFailure && error.code) reach('refusals', error.code)
      if (error instanceof StepFailure && error.message.includes('is a bug in Quorate'))
        this.judge.report('crash', call.action, error.message)
      throw error
    })
  }

  /** Lets the mishaps of the next moment happen, and returns the failure that is due. */
  #nextMoment(run: RunState, what: string, host?: unknown) {
    if (run.isTerminated) throw new Terminated()
    const now = this.#moment++
    let failure
    for (const trouble of this.#troubles.filter(({ at }) => at === now)) {
      if ('failure' in trouble) failure = trouble.failure
      else {
        const scene = this.sceneAround(Math.max(0, trouble.host))
        const own = trouble.host < 0 && this.world.hosts.find(({ name }) => name === host)
        this.strike(
          trouble,
          own ? { ...scene, members: [own, ...scene.members.filter((one) => one !== own)] } : scene,
          `  Before ${what}: `,
        )
        this.write()
      }
    }
    if (failure !== 'terminated') return failure
    run.isTerminated = true
    this.lines.push(`  Someone terminates the run before ${what}.`)
    throw new Terminated()
  }

  async #change(run: RunState, call: ActionCall, perform: () => Promise<Json>): Promise<Json> {
    const failure = this.#nextMoment(run, `"${call.summary}"`, call.with['host'] ?? call.with['to'])
    if (failure === 'before-effect')
      throw new StepFailure('failed', 'the story lets it fail before its effect')
    try {
      const output = await this.#attempt(call, perform)
      if (failure) throw new StepFailure('unknown', 'the story lets it fail after its effect')
      return output
    } finally {
      for (const write of this.judge.writes)
        write.isAnnounced ||= run.approved.some((covers) => covers(write))
      if (call.undo) run.cause = `a rollback of ${run.runbook}`
      this.judge.afterChange(run.cause)
      // Clients keep writing while members stop and start.
      if (this.#troubles.length > 0 && /^service\.(stop|start|join)/.test(call.action))
        this.write(this.world.hosts.filter(({ process }) => process?.leader === process))
    }
  }

  #answer(run: RunState, { approval, offers, failure }: Waiting): DecisionKind {
    const { judge } = this
    if (++run.questions > 30) throw new Error(`${run.runbook} does not stop asking: ${failure.message}`)
    const source = approval?.consequences?.find(({ code = '' }) => sources.includes(code))?.code
    const clusters = new Set(this.judge.writes.map(({ clusterId }) => clusterId))
    if (source) {
      reach('sources', source)
      const [, rare] = /rebuild it from (?:the|a) (database|directory)/.exec(approval?.brief ?? '') ?? []
      if (rare) reach('sources', rare)
      run.sources.add(source)
      run.sourceHost = approval?.harm?.source?.split(':')[0] ?? ''
    }
    if (approval)
      this.lines.push(
        `  It asks: ${(approval.brief ?? approval.message).replace(/\\(.)/g, '$1').replace(/\s+/g, ' ')}`,
      )
    else {
      this.lines.push(`  "${failure.summary}" fails: ${failure.message}`)
      this.#judgeRefusal(run, failure)
    }
    const covers = approval && judgeQuestion(judge, approval, run.runbook, !run.isAdvised)
    this.#nextMoment(run, 'the answer')
    const careful = (['approve', 'retry', 'rollback', 'skip', 'abort'] as const).filter((kind) =>
      kind === 'retry' && failure.code
        ? false
        : kind === 'approve' || !run.tried.has(`${kind} ${failure.step}`),
    )
    const pick = this.#answers.shift()
    // Most questions are approved, or few stories would get far.
    const isFree = pick !== undefined && (!approval || pick % 3 === 0)
    const answer =
      (isFree ? offers[Math.floor(pick / 3) % offers.length] : careful.find((one) => offers.includes(one))) ??
      'abort'
    run.tried.add(`${answer} ${failure.step}`)
    if (answer === 'approve' && covers) {
      judge.hasRemovedOwnWrites ||= source === 'start' || /-(remove|replace)-member$/.test(run.runbook)
      run.approved.push((write) => clusters.has(write.clusterId) && covers(write))
      for (const write of judge.writes) write.isAnnounced ||= covers(write)
    }
    this.lines.push(`  The operator answers "${answer}".`)
    return answer
  }
}

interface RunState {
  readonly runbook: string
  /** False if the operator has chosen the source. */
  readonly isAdvised: boolean
  readonly sources: Set<string>
  sourceHost: string
  /** The tests for the writes that the approved questions give up. */
  readonly approved: ((write: Write) => boolean)[]
  /** The answers that were given, each with its step. */
  readonly tried: Set<string>
  isTerminated: boolean
  /** The cause to report with a violation: the runbook or its rollback. */
  cause: string
  questions: number
  /** True if its plan was ready to run, and nothing has gone wrong since. */
  isReady: boolean
}

function endText(end: Ending): string {
  if (end.kind === 'done') return 'It succeeds.'
  if (end.kind === 'terminated') return 'It has ended.'
  return end.kind === 'invalid'
    ? end.why
    : describeEnd(end).replace(/ (Undone|Completed and left in place|Possibly incomplete): .*/, '')
}
