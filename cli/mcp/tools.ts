import { readFileSync } from 'node:fs'
import { basename } from 'node:path'
import { z } from 'zod'
import { listRecoveries } from '../../audit/report/recoveries.ts'
import { startPlan } from '../../client/plan-run.ts'
import { listRuns } from '../../client/run.ts'
import { startRun } from '../../client/start-run.ts'
import { Forbidden } from '../../console/visit.ts'
import { chatTargetOf } from '../../dsl/policy/chat-policy.ts'
import { defaultKind, systemOf } from '../../dsl/systems.ts'
import { unknownName, UsageError } from '../command.ts'
import { manualPages } from '../commands/docs.ts'
import { withConnection } from '../connection.ts'
import type { AssistantAccess } from './access.ts'
import type { ToolAnswer } from './result.ts'
import { awaitRun, reportOf, showRun } from './runs.ts'
import { defined, mapValues } from '../../dsl/util/json.ts'
import type { Program } from '../../dsl/program/program.ts'
import { approvingInputs } from '../../dsl/program/approving-inputs.ts'
import { valueText } from '../../dsl/program/value-text.ts'

/** `open` reads the inventory and the policy. The manual does not need them. */
const tool = <Shape extends z.ZodRawShape>(
  description: string,
  shape: Shape,
  call: (input: z.output<z.ZodObject<Shape>>, open: () => Promise<AssistantAccess>) => Promise<ToolAnswer>,
) => {
  const inputSchema: z.ZodObject = z.strictObject(shape)
  return {
    description,
    inputSchema,
    call: (raw: unknown, open: () => Promise<AssistantAccess>) => call(z.object(shape).parse(raw), open),
  }
}

const name = z.string().regex(/^\w[\w.-]{0,199}$/)
const id = z.string().min(1).max(1000).describe('The full ID of a run')
const offset = z.int().min(0).default(0).describe('The nextOffset of the previous result')
const limit = z.int().min(1).max(50).default(20)
const [clustersPerPage, charactersPerPage] = [50, 20_000]
const origin = { via: 'assistant', reason: 'requested through an AI assistant' } as const

const inputs = z
  .record(name, z.union([z.string(), z.number(), z.boolean()]))
  .refine((all) => JSON.stringify(all).length <= 8000, 'The inputs can have at most 8,000 characters.')
  .refine(
    (all) => !/[\p{Cc}\p{Cf}]/u.test(Object.values(all).join('')),
    'An input cannot contain control characters.',
  )
  .default({})
  .describe('The inputs as typed on the command line, such as {"members": "a,b"}')

const visibleClusters = ({ inventory, may }: AssistantAccess) =>
  Object.values(inventory.clusters).filter((one) =>
    may('look', { runbook: systemOf(one).runbooks.inspect, clusters: [one.name] }),
  )

/** Throws the same error for a hidden cluster as for one that does not exist. */
function clusterOf(access: AssistantAccess, wanted: string) {
  const visible = visibleClusters(access)
  const found = visible.find((one) => one.name === wanted)
  if (found) return found
  access.require('look', {})
  throw unknownName(
    'cluster',
    wanted,
    visible.map((one) => one.name),
  )
}

/** Describes the inputs that an assistant may set, with durations and sizes as they are typed. */
function inputsOf(program: Program) {
  const allowed = Object.entries(program.inputs).filter(
    ([input]) => !approvingInputs(program).includes(input),
  )
  return mapValues(Object.fromEntries(allowed), (spec) => {
    const numbers = defined({ default: spec.default, min: spec.min, max: spec.max })
    const hasUnit = spec.type === 'duration' || spec.type === 'bytes'
    return { ...spec, ...(hasUnit && mapValues(numbers, (value) => valueText(value, spec.type))) }
  })
}

export const tools = {
  list_clusters: tool(
    'Lists the clusters and their members from the inventory. Does not check their health.',
    { offset },
    async ({ offset: from }, open) => {
      const access = await open()
      access.require('look', {})
      const [all, end] = [visibleClusters(access), from + clustersPerPage]
      const clusters = all.slice(from, end).map((one) => ({
        name: one.name,
        kind: one.kind ?? defaultKind,
        labels: one.labels,
        members: one.members,
        spares: one.spares,
      }))
      return { nextOffset: end < all.length ? end : null, untrusted: { clusters } }
    },
  ),

  list_runbooks: tool(
    'Lists the runbooks that you can plan. With "runbook", describes that one and its inputs.',
    { cluster: name.optional(), runbook: name.optional() },
    async ({ cluster, runbook: wanted }, open) => {
      const access = await open()
      const clusters = cluster === undefined ? undefined : [clusterOf(access, cluster).name]
      access.require('plan', { clusters })
      const all = [...access.programs.values()].filter(
        ({ name: runbook }) =>
          access.canPlan(runbook) &&
          access.may('plan', { runbook, clusters }) &&
          !access.whyUnavailable?.({ runbook, clusters }),
      )
      const runbooks = all
        .filter((one) => (wanted ?? one.name) === one.name)
        .map((one) => ({
          ...{ name: one.name, title: one.title, situation: one.situation, effect: one.effect },
          ...(wanted && { description: one.description, inputs: inputsOf(one) }),
        }))
      if (wanted && runbooks.length === 0)
        throw unknownName(
          'runbook',
          wanted,
          all.map((one) => one.name),
        )
      return { untrusted: { runbooks } }
    },
  ),

  inspect_cluster: tool(
    'Checks the members and hosts of a cluster. Returns findings with codes, evidence and remedies. Pass the runbook and inputs of a remedy to plan_runbook.',
    { cluster: name },
    async ({ cluster }, open) => {
      const access = await open()
      const runbook = systemOf(clusterOf(access, cluster)).runbooks.inspect
      const request = { runbook, cluster, inputs: { cluster }, by: access.by, ...origin }
      return withConnection(access, async (connection) =>
        awaitRun(access, connection, await startRun(connection, request)),
      )
    },
  ),

  plan_runbook: tool(
    'Works out what a runbook would do now, without starting it. If it could run, returns a proposal with a console link and a command for a person.',
    { runbook: name, cluster: name.optional(), inputs },
    async (asked, open) => {
      const [access, { runbook }] = [await open(), asked]
      const given = mapValues({ ...asked.inputs, ...(asked.cluster && { cluster: asked.cluster }) }, String)
      const cluster = given['cluster']
      if (String(asked.inputs['cluster'] ?? cluster) !== String(cluster))
        throw new UsageError('"cluster" and "inputs" name different clusters.')
      const program = access.programs.get(runbook)
      if (!program) throw unknownName('runbook', runbook, [...access.programs.keys()])
      if (!access.canPlan(runbook))
        throw new Forbidden(
          `Planning ${runbook} can run custom commands. A person can allow that with \`quorate mcp --custom-runbooks\`.`,
        )
      const approving = approvingInputs(program).find((input) => Object.hasOwn(given, input))
      if (approving) throw new Forbidden(`Only a person can approve a run. Omit the input "${approving}".`)
      access.require('plan', {
        runbook,
        clusters: cluster === undefined ? [] : [clusterOf(access, cluster).name],
      })
      const request = { runbook, cluster, inputs: given, by: access.by, ...origin }
      return withConnection(access, async (connection) =>
        awaitRun(access, connection, (await startPlan(connection, request)).workflowId),
      )
    },
  ),

  list_runs: tool(
    'Lists the newest of the last 200 runs.',
    { cluster: name.optional(), open: z.boolean().optional().describe('True for active runs only'), limit },
    async (asked, open) => {
      const access = await open()
      if (asked.cluster) clusterOf(access, asked.cluster)
      const all = await withConnection(access, (connection) =>
        listRuns(connection, { ...defined({ open: asked.open }), limit: 200 }),
      )
      const runs = all.filter(
        (run) => (asked.cluster ?? run.cluster) === run.cluster && access.may('look', chatTargetOf(run)),
      )
      return { untrusted: { runs: runs.slice(0, asked.limit) } }
    },
  ),

  show_run: tool(
    'Shows a run with its latest steps, its open question and its result. Also shows a plan.',
    { id },
    async (asked, open) => {
      const access = await open()
      return withConnection(access, (connection) => showRun(access, connection, asked.id))
    },
  ),

  list_recoveries: tool(
    'Lists the runs that restored data or quorum, newest first, with their outage and loss. Null means unknown.',
    { cluster: name.optional(), limit },
    async (asked, open) => {
      const access = await open()
      if (asked.cluster) clusterOf(access, asked.cluster)
      const listed = await access.withStore((store) => listRecoveries(store, defined(asked), access.trust))
      // The texts of a custom runbook can contain the values of keys.
      const recoveries = listed.recoveries.map(({ summary: _summary, reason: _reason, ...row }) => row)
      return { untrusted: { ...listed, recoveries } }
    },
  ),

  get_report: tool(
    'Reports on a run from the audit log: its outcome, problems, decisions and recovery figures.',
    { id },
    async (asked, open) => reportOf(await open(), asked.id),
  ),

  read_manual: tool(
    'Reads a page of the manual as Markdown, such as "recover", "findings" or the name of a built-in runbook. "index" lists the pages.',
    { page: z.string().max(200).default('index'), offset },
    async ({ page, offset: from }) => {
      const pages = manualPages()
      const file = pages.get(basename(page.replace(/#.*/, ''), '.md'))
      if (file === undefined) throw unknownName('page', page, [...pages.keys()])
      // Tables are padded for alignment.
      const text = readFileSync(file, 'utf8')
        .replace(/ {2,}\|/g, ' |')
        .replace(/-{4,} \|/g, '--- |')
      const end = from + charactersPerPage
      return { text: text.slice(from, end), nextOffset: end < text.length ? end : null }
    },
  ),
}
