import { z } from 'zod'
import { defineAction } from '../../engine/action/action.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { backupWarnings } from '../backup/store.ts'
import { inspection } from '../inspect/inspection.ts'
import { type Finding, finding, sentences } from '../messages/finding.ts'
import { setAsideByRestore } from '../observe/moves.ts'
import { certificate, databaseSeen, hostSeen, move, type Observation, way } from '../observe/observation.ts'
import { askingEachHostOnce, observe } from '../observe/observe.ts'
import { diagnose } from '../rules/diagnose.ts'
import { checkRemedies } from './check-remedies.ts'
import { sshLine } from './ssh-line.ts'
import { hostLines, memberLines, networkLines, summaryOf } from './tables.ts'

const text = z.string()

/** The one step to take next. */
const next = z.strictObject({
  command: text.describe('The command, as it is typed; "" if there is none'),
  kind: z
    .enum(['none', 'run', 'shell', 'person'])
    .describe(
      '"run": start a runbook. "shell": run a command on a host. "person": somebody has to repair something, and then run the command if there is one. "none": nothing is urgent, and a command is upkeep',
    ),
  text: text.describe('The advice'),
  runbook: text.describe('The runbook of the command; "" if there is none'),
  inputs: z.record(text, text).describe('Its inputs as they are typed, without the cluster'),
  host: text.describe('The host to act on; "" if the advice is not about one host'),
  script: text.describe('For "shell": the command for root on that host'),
})

/** The output of `etcd.survey`. */
export const surveyed = z.strictObject({
  summary: text.describe('The cluster in one line'),
  warnings: z
    .array(text)
    .describe('Risks that the inventory shows, such as backups that lie only on members'),
  advice: z.array(text).describe('Advice on the cluster, the most urgent first'),
  next: next.describe('The first advice, for a program that follows it'),
  findings: z
    .array(finding)
    .describe('What is wrong, with evidence and remedies, in the order of the advice'),
  moves: z.array(move).describe('Moves that were interrupted'),
  setAside: z
    .array(z.strictObject({ host: text.describe('The host'), path: text.describe('The directory') }))
    .describe('Data that an interrupted restore has set aside, and has not replaced'),
  runbooks: z.array(text).describe('The runbooks in the advice, in the same order'),
  unknown: z.array(text).describe('The checks that failed, with the reason, one sentence each'),
  memberLines: z.array(text).describe('The members as the lines of a table'),
  hostLines: z.array(text).describe('The hosts as the lines of a table'),
  networkLines: z.array(text).describe('Connections to peer ports: one line if all are open, else a table'),
  hosts: z.array(hostSeen).describe('Every host of the cluster, members first'),
  ways: z.array(way).describe("From every host that answers to every member's peer port, its own included"),
  databases: z.array(databaseSeen).describe('The database of every member that answers'),
  certificates: z
    .array(certificate)
    .describe("The worker's own certificates for the cluster, on the worker's machine"),
  etcd: inspection.describe(
    'The result of etcd.inspect, but with the alarm NOSPACE members count as healthy',
  ),
})

export type NextStep = z.output<typeof next>

export const survey = defineAction({
  name: 'etcd.survey',
  title: 'look at every member and every host',
  doc: "Examines a cluster and returns findings with their remedies. Checks every member like etcd.inspect, and every host over SSH: service, data, disk, clock, certificates, installed version, connections to peer ports, and what will break the next start. Reads from etcd's log why a member ended, and finds what interrupted runs left. Also works with members and hosts that are down, or without a quorum, and reports the checks that failed. Changes nothing.",
  effect: 'read',
  subject: ['cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster to look at'),
    hash: z
      .boolean()
      .default(true)
      .describe('Also compare the keys of all members, which reads the whole store of each'),
    plan: z
      .boolean()
      .default(false)
      .describe('Recommend a runbook only if its plan is accepted for this cluster'),
  }),
  output: surveyed,
  example: { cluster: 'demo' },
  timeoutMs: 15 * 60_000,
  complete: (given) => ({
    warnings: [],
    findings: [],
    next: { command: '', kind: 'none', text: '', runbook: '', inputs: {}, host: '', script: '' },
    ...given,
  }),
  run: async ({ cluster: name, hash, plan }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const seen = await observe(askingEachHostOnce(context), cluster, { hash, details: true })
    const found = diagnose(seen, (host, script) => sshLine(context.inventory, host, script))
    const tryPlan = plan ? context.tryPlan : undefined
    const findings = tryPlan
      ? await checkRemedies(found, ({ runbook, inputs }) => tryPlan(runbook, { cluster: name, ...inputs }))
      : found
    const closed = seen.running.flatMap((each) => each.closed || [])
    return {
      ...adviceOf(seen, findings),
      summary: summaryOf(seen),
      warnings: backupWarnings(cluster),
      findings: [...findings],
      moves: [...seen.moves],
      setAside: seen.quorum.lost === 'no' ? [] : setAsideByRestore(seen.hosts),
      unknown: [...seen.unknown],
      memberLines: memberLines(seen),
      hostLines: hostLines(seen),
      networkLines: networkLines(seen),
      hosts: z.array(z.object(hostSeen.shape)).parse(seen.hosts),
      ways: [...seen.ways],
      databases: z.array(z.object(databaseSeen.shape)).parse(seen.databases),
      certificates: [...seen.certificates],
      etcd: { ...seen.etcd, problems: [...seen.etcd.problems, ...closed] },
    }
  },
})

/** Returns the findings as the sentences and the next step that people read. Pure. */
export function adviceOf(
  { cluster, unknown }: Observation,
  findings: readonly Finding[],
): Pick<z.output<typeof surveyed>, 'advice' | 'next' | 'runbooks'> {
  const steps = findings.map(({ severity, message, host, remedy }): NextStep => {
    const { kind, command, runbook, inputs, script } = remedy
    const step = { command, runbook: command && runbook, inputs, host, script }
    return { ...step, kind: severity === 'upkeep' ? 'none' : kind, text: sentences(message, remedy.text) }
  })
  const nothing =
    unknown.length === 0
      ? `${cluster} is as it should be: there is nothing to do.`
      : `The members of ${cluster} are healthy, but not everything could be confirmed: ${unknown.join(' ')}`
  const [
    first = {
      command: '',
      kind: 'none',
      text: nothing,
      runbook: '',
      inputs: {},
      host: '',
      script: '',
    } as const,
  ] = steps
  return {
    next: first,
    advice: [first, ...steps.slice(1)].map((step) =>
      sentences(step.text, step.command && `Command: ${step.command}`),
    ),
    runbooks: [...new Set(findings.map(({ remedy }) => remedy.runbook).filter(Boolean))],
  }
}
