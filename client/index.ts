// Entry point of `quorate/client`.
import { existsSync } from 'node:fs'
import { quorateHome } from '../disk/home.ts'
import { defined } from '../dsl/util/json.ts'
import type { Client, ClientOptions, RunPlan, CurrentRun, StartOptions, NamedValues } from './api.ts'
import { openConnection } from './connection.ts'
import { cancelRun, decide } from './decide.ts'
import { Rejected } from './errors.ts'
import { findOwnerKey } from './owner-key.ts'
import { planText, readPlan } from './plan-file.ts'
import { planRun } from './plan-run.ts'
import { describeRun, type RunSnapshot } from './run.ts'
import { readRunningUp, unlessElsewhere } from './running-up.ts'
import { openSigningKey } from './signing.ts'
import { type StartRequest, startRun } from './start-run.ts'
import { watchRun } from './watch-run.ts'

export type * from './api.ts'
export { Rejected, Unreachable } from './errors.ts'

/** Connects to the Temporal server that the settings name, or else to the one that `quorate up` started. */
export async function connect({ by, settings = process.env, key }: ClientOptions): Promise<Client> {
  if (!by) throw new Rejected('`connect` requires "by": the user or program to name in the audit log.')
  if (key && !existsSync(key.file))
    throw new Rejected(`${key.file} does not exist. Create a key with \`quorate key\`.`)
  const own = key && openSigningKey(key.file, key.signer)
  const up = unlessElsewhere(readRunningUp(quorateHome(settings)), settings)
  const connection = await openConnection({
    environment: settings,
    fallback: up,
    keys: () => ({ key: own, owner: findOwnerKey(settings, up) }),
  })
  const start = (
    request: Omit<StartRequest, 'by'>,
    { reason, wait, under, key: once, at }: StartOptions = {},
  ) =>
    startRun(connection, {
      ...request,
      ...clusterIn(request.inputs),
      by,
      wait,
      under,
      reason,
      key: once,
      at: timeText(at),
    })
  return {
    plan: async (runbook, inputs = {}, { at } = {}) =>
      planOf(await planRun(connection, { runbook, inputs, by, at: timeText(at), ...clusterIn(inputs) })),
    start: (runbook, inputs = {}, options = {}) => start({ runbook, inputs }, options),
    async startPlan({ text }, options) {
      const { plan, pin } = readPlan(text, 'the plan text')
      return start({ runbook: plan.runbook, inputs: plan.given, hash: plan.hash, plan: pin }, options)
    },
    show: async (id) => runOf(await describeRun(connection, id)),
    async *follow(id, options = {}) {
      let last = ''
      for await (const update of watchRun(connection, id, options)) {
        if (update.kind !== 'seen') continue
        const run = runOf(update.run)
        const text = JSON.stringify(run)
        if (text !== last) yield run
        last = text
      }
    },
    async decide({ id, waiting }, decision, options = {}) {
      if (waiting === undefined) throw new Rejected(`${id} was not waiting for a decision when it was read.`)
      const { step, ask, hash, covers } = waiting
      const argument = { ...options, step, hash, ...defined({ ask, covers }), by, door: 'api' }
      return (await decide(connection, id, decision, argument)).message
    },
    cancel: async (id) => void (await cancelRun(connection, id, by)),
    close: () => connection.close(),
  }
}

/** `toJSON` returns null for an invalid date, which must not mean now. */
const timeText = (at: StartOptions['at']): string | undefined =>
  at instanceof Date ? (at.toJSON() ?? String(at)) : at

const clusterIn = ({ cluster }: NamedValues) => (typeof cluster === 'string' ? { cluster } : {})

function planOf(plan: Awaited<ReturnType<typeof planRun>>): RunPlan {
  const { runbook, verdict, steps } = plan
  return {
    runbook,
    ...(verdict.kind === 'refused' && { refused: verdict.why }),
    steps: steps.map(({ step, summary, depth, happens }) => ({ step, summary, depth, happens })),
    text: planText(plan),
  }
}

function runOf({ id, runbook, open, phase, status, ending, down, scheduledMs }: RunSnapshot): CurrentRun {
  const waiting = open ? status?.view.waiting : undefined
  return {
    id,
    runbook,
    open,
    ...(phase !== undefined && { phase }),
    ...defined({ down, scheduledMs }),
    ...(status && {
      steps: status.view.steps.map(({ step, summary, depth, status: state }) => ({
        step,
        summary,
        depth,
        status: state,
      })),
    }),
    ...(status &&
      waiting && {
        waiting: {
          step: waiting.failure.step,
          message: waiting.approval?.message ?? waiting.failure.message,
          offers: waiting.offers,
          hash: status.run.hash,
          ...defined({ ask: waiting.ask, covers: waiting.covers }),
        },
      }),
    ...(ending &&
      (ending.phase === 'done' ? { outputs: ending.result.outputs } : { failure: ending.message })),
  }
}
