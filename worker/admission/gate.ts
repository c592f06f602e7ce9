import { ApplicationFailure } from '@temporalio/common'
import type { RefusalCode } from '../../dsl/program/refusal-code.ts'
import type { Attempt } from '../../activities/engine/execute/execute.ts'
import { digestOf } from '../../audit/record/chain.ts'
import type { RunAdmitted, RunBegan } from '../../audit/record/event.ts'
import { permit, targetOf } from '../../dsl/policy/permit.ts'
import { governs } from '../../dsl/policy/policy.ts'
import { isAtLeast } from '../../dsl/program/harm.ts'
import { isHookPath } from '../../dsl/program/hooks.ts'
import { identityOfLock } from '../../dsl/program/lock.ts'
import { argvText } from '../../dsl/util/argv-text.ts'
import { canonicalText } from '../../dsl/util/canonical.ts'
import { continuousBackupId } from '../../workflows/contract/continuous-backup.ts'
import type { PreviewRequest } from '../../workflows/contract/plan.ts'
import type { ActionRequest, ElsewhereRequest, RunIdentity } from '../../workflows/contract/ports.ts'
import type { PreflightRequest } from '../../workflows/contract/preflight.ts'
import { leastHarm } from '../../workflows/decisions/requirements.ts'
import { digestOfInputs, whyNotPermitted } from './admit.ts'
import { admitsRuns, type Authority, findEntry } from './authority.ts'
import { isApproved, validApprovals } from './decisions.ts'
import { currentExecution, readStart } from './execution.ts'
import { Recent } from './ledger.ts'
import { findCallSite } from './steps.ts'
import { declared, systemOf, systems } from '../../dsl/systems.ts'
import { own } from '../../dsl/util/json.ts'
import { ownerStep } from '../../dsl/policy/owner.ts'
import { whyOutsideBackups } from './confinement.ts'
import { whyNotRead } from './reads.ts'
import type { NamingAction } from '../start/named-inputs.ts'

interface AdmittedRun {
  readonly key: string
  readonly began: RunBegan
  /** Missing for a run that began under a worker that trusted every caller. */
  readonly admitted: RunAdmitted | undefined
}

/** The actions that fleets and incidents call directly, rather than as steps of a program. */
const inspections = new Set(systems.flatMap(({ actions }) => Object.values(actions)))

/**
 * Checks activities before they reach a host. A client with write access to the namespace can schedule any activity
 * with any input, so only the execution reported by the server is trusted. Each method refuses by throwing, which fails
 * the activity. If the worker does not use admission, everything is allowed.
 */
export class Gate {
  readonly #authority: Authority
  readonly #say: (line: string) => void
  /** Keyed by execution. The server only dispatches activities of open executions, so an entry cannot become stale. */
  readonly #runs = new Recent<AdmittedRun>()

  constructor(authority: Authority, say: (line: string) => void) {
    this.#authority = authority
    this.#say = say
  }

  /**
   * Checks an action call. If the approvals in the request cannot be trusted, returns a function that reads the run's
   * approvals from the audit log.
   */
  async action(action: NamingAction, request: ActionRequest): Promise<Pick<Attempt, 'approvals'>> {
    const run = await this.#run(request.run)
    if (run === undefined) return {}
    const [{ key, admitted }, { name, effect }] = [run, action]
    if (admitted?.kind === 'fleet' || admitted?.kind === 'incident') {
      const { cluster, hash: _hash, ...others } = request.with
      this.#require(
        inspections.has(name) && Object.keys(others).length === 0,
        `this ${admitted.kind} can only inspect clusters`,
      )
      this.#requireClusters(run, [cluster])
      return {}
    }
    this.#require(admitted?.kind !== 'plan' || effect === 'read', 'a plan cannot make changes')
    const { isRepair, runbooks } = await this.#site(run, name, request)
    await this.#requireRoutine(run, request)
    const { ledger, policy: readPolicy, inventory } = this.#authority
    const policy = await readPolicy()
    if (!governs(policy) || !admitted || admitted.adoptedBy !== undefined) return {}
    // The inventory has chosen what a hook reads, not the requester.
    if (effect === 'read' && !isHookPath(request.step)) await this.#requireReadable(run, action, request)
    for (const plugin of declared) {
      const runbook = plugin.permissionFor?.({ runbooks, action: name, input: request.with })
      const why = runbook && whyNotPermitted(policy, admitted, runbook, await inventory())
      if (why) throw this.#refusal(`this recovery needs the permission for ${runbook}. ${why}`)
    }
    const readApprovals = async () => validApprovals(policy, await ledger.read(key), await inventory())
    for (const { guard } of request.overrides ?? []) {
      // Emergency access holds for the rest of a run, and can end a pause that nobody foresaw at its start.
      const isOverridden = (await readApprovals()).some(
        ({ overrides, step, emergency }) =>
          overrides === guard &&
          (guard === 'window' ? emergency : step === request.step && admitted.overrides.includes(guard)),
      )
      this.#require(isOverridden, `the override of "${guard}" has not been approved`)
    }
    const from = leastHarm(admitted.requirements, isRepair)
    return {
      approvals: async (needed) =>
        isAtLeast(needed.kind, from)
          ? { from, given: isApproved(needed, admitted, await readApprovals(), policy) ? [needed] : [] }
          : undefined,
    }
  }

  async preview({ action, request, unknown }: PreviewRequest, spec?: NamingAction): Promise<void> {
    const run = await this.#run(request.run)
    if (run === undefined) return
    this.#require((run.admitted?.kind ?? 'plan') === 'plan', 'only a plan can preview actions')
    await this.#site(run, action, request, unknown)
    await this.#requireRoutine(run, request)
    if (spec) await this.#requireReadable(run, spec, request)
  }

  /** Checks an activity that gets the run's whole program. */
  async ownProgram(
    claimed: RunIdentity,
    request: Pick<PreflightRequest, 'program' | 'inputs' | 'inventory'>,
  ): Promise<void> {
    const run = await this.#run(claimed)
    if (run === undefined) return
    const { kind = 'run', digest = digestOfInputs(request) } = run.admitted ?? {}
    const isSame = digestOf(request.program) === run.began.hash && digest === digestOfInputs(request)
    this.#require(
      isSame && (kind === 'run' || kind === 'plan'),
      'its program or inputs differ from those that were admitted',
    )
  }

  /** Checks an activity that reads clusters. If the activity also writes to them, `writer` is the key of its run. */
  async clusters(clusters: readonly string[], writer?: string): Promise<void> {
    const run = await this.#run()
    if (run === undefined) return
    this.#requireClusters(run, clusters)
    this.#require(
      writer === undefined || (writer === run.key && (run.admitted?.kind ?? 'run') === 'run'),
      'it is only allowed to read',
    )
  }

  /** Like `clusters`, for an activity whose workflow chooses what it reads. Anyone can be an unsigned run's workflow. */
  async unconfined(clusters: readonly string[], key: string): Promise<void> {
    await this.clusters(clusters, key)
    this.#require((await this.#run())?.admitted?.unsigned !== 'routine', 'its run is not signed')
  }

  /** Checks an activity that reads or writes a run's part of the audit log. Unconfirmed requests are allowed too. */
  async ownRecord(key: string | undefined): Promise<void> {
    if (!(await this.#admits())) return
    const entry = await findEntry(this.#authority, currentExecution())
    this.#require(
      entry?.began !== undefined && entry.key === key && !entry.hasEnded,
      'this run was not started by a worker',
    )
  }

  /**
   * Checks a continuous backup activity. Workers start this workflow automatically, so it does not matter who started
   * it.
   */
  async continuousBackup(cluster: string): Promise<void> {
    const policy = await this.#authority.policy()
    if (!governs(policy)) return
    const inventory = await this.#authority.inventory()
    const { backup: runbook = '' } = systemOf(own(inventory.clusters, cluster)).runbooks
    const target = targetOf({ runbook, clusters: [cluster] }, inventory)
    const permission = permit(policy, { standing: 'continuous-backup', ability: 'run', target }, inventory)
    // Otherwise the activity only checks the backups, and a backup that it starts is admitted like any run.
    const isContinuous = own(inventory.clusters, cluster)?.backup?.continuous !== undefined
    if (isContinuous && !permission.ok) this.#require(false, permission.why.replace(/\.$/, ''))
    this.#require(
      currentExecution().workflowId === continuousBackupId(cluster),
      'it does not belong to the continuous backup workflow',
    )
  }

  /** Issues a single-use ticket. Call this before the worker starts the workflow that `subject` identifies. */
  async issueTicket(subject: object): Promise<void> {
    if (await this.#admits()) await this.#authority.ledger.issueTicket(subject)
  }

  /** Implements the `quorate.ticket` activity. */
  async useTicket(request: ElsewhereRequest): Promise<void> {
    if (!(await this.#admits())) return
    const { client, ledger } = this.#authority
    const execution = currentExecution()
    const start = await readStart(client, execution)
    const subject = { id: execution.workflowId, request }
    this.#require(
      !!start && (await ledger.useTicket(subject, execution.runId, start.atMs)),
      'it was not started by an admitted run',
    )
  }

  /**
   * True if the run with this key is allowed to hold a lock lease on a cluster's hosts. The check is needed because
   * anyone can start a lock workflow.
   */
  async mayMark(key: unknown, cluster: string): Promise<boolean> {
    if (!(await this.#admits())) return true
    if (typeof key !== 'string' || !/^[\w-]{1,100}$/.test(key)) return false
    const { began, requested, admitted, hasEnded } = await this.#authority.ledger.read(key)
    const isLocked = began?.cluster === cluster || began?.lock?.clusters?.includes(cluster) === true
    return isLocked && !hasEnded && (admitted ? admitted.kind === 'run' : !requested)
  }

  async #admits(): Promise<boolean> {
    return admitsRuns(this.#authority, await this.#authority.policy())
  }

  async #run(claimed?: RunIdentity): Promise<AdmittedRun | undefined> {
    if (!(await this.#admits())) return undefined
    const execution = currentExecution()
    const run = this.#runs.get(execution.runId) ?? (await this.#find())
    if (run.admitted) this.#runs.set(execution.runId, run)
    if (claimed === undefined) return run
    const { key, began } = run
    const actual = {
      id: execution.workflowId,
      key,
      cluster: began.cluster,
      lock: identityOfLock(began.lock)?.lock,
    }
    const { id, cluster, lock } = claimed
    this.#require(
      canonicalText({ id, key: claimed.key, cluster, lock }) === canonicalText(actual),
      'it refers to a different run or cluster',
    )
    return run
  }

  async #find(): Promise<AdmittedRun> {
    const execution = currentExecution()
    const entry = await findEntry(this.#authority, execution)
    const { key = '', began, requested, admitted, hasEnded } = entry ?? {}
    if (hasEnded || (requested && !admitted) || entry === undefined)
      throw this.#refusal('its run was not admitted')
    if (began === undefined)
      throw this.#refusal(
        `its run was not admitted. If the audit log was lost or restored, review the run, adopt it with \`${argvText(['quorate', 'policy', 'adopt', execution.workflowId])}\`, and retry`,
      )
    if (admitted || !governs(await this.#authority.policy())) return { key, began, admitted }
    // Temporal retries this for a few minutes, so the step does not fail immediately.
    throw this.#refusal(
      `the run started before the policy had "allow" rules. To adopt it: quorate policy adopt ${execution.workflowId}`,
      true,
    )
  }

  async #site({ began }: AdmittedRun, action: string, request: ActionRequest, unknown?: readonly string[]) {
    const site = findCallSite(await this.#authority.ledger.program(began), action, request, unknown)
    if (site === undefined)
      throw this.#refusal('its action or inputs do not match any step of the admitted program')
    return site
  }

  async #requireReadable(
    { admitted }: AdmittedRun,
    action: NamingAction,
    request: ActionRequest,
  ): Promise<void> {
    const policy = await this.#authority.policy()
    const why =
      admitted &&
      governs(policy) &&
      whyNotRead(action, request.with, admitted, policy, await this.#authority.inventory())
    if (why) throw this.#refusal(why)
  }

  /** Confines an unsigned schedule or alert to its clusters and their backups. A plan must also read their data. */
  async #requireRoutine(run: AdmittedRun, { with: input }: ActionRequest): Promise<void> {
    const { admitted } = run
    if (admitted?.unsigned !== 'routine') return
    this.#requireClusters(run, input['cluster'] === undefined ? [] : [input['cluster']])
    if (admitted.kind === 'plan') return
    const inventory = await this.#authority.inventory()
    const why = whyOutsideBackups(input, admitted.target.clusters, inventory, this.#authority.stateDirectory)
    if (why) throw this.#refusal(`${why}. ${ownerStep}`)
  }

  #requireClusters({ admitted }: AdmittedRun, clusters: readonly unknown[]): void {
    const isOwn = (name: unknown): boolean => admitted?.target.clusters.some((one) => one === name) ?? true
    this.#require(clusters.every(isOwn), 'its run was admitted for different clusters')
  }

  #require(holds: boolean, why: string): void {
    if (!holds) throw this.#refusal(why)
  }

  #refusal(why: string, mayPass = false): ApplicationFailure {
    this.#say(`Refused an activity from ${JSON.stringify(currentExecution().workflowId)}: ${why}`)
    return ApplicationFailure.create({
      message: mayPass ? `Not adopted: ${why}` : `The worker refused this activity: ${why}`,
      type: 'NotAdmitted',
      nonRetryable: !mayPass,
      details: [{ kind: 'refused', code: 'not-admitted' satisfies RefusalCode }],
    })
  }
}
