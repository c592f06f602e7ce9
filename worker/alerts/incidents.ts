import { InputError } from '../../activities/common/failure.ts'
import { clusterNamed } from '../../activities/common/look-up.ts'
import { secrets } from '../../activities/common/redact/secrets.ts'
import { alertNames } from '../../dsl/alerts/alert.ts'
import { inspection, targetOf } from '../../dsl/policy/permit.ts'
import { admit } from '../admission/admit.ts'
import { identifyAlerts } from '../admission/identify.ts'
import { incidentWorkflow } from '../../dsl/program/incident.ts'
import { whyNotUnattended } from '../../dsl/alerts/unattended.ts'
import { compileRunbook } from '../../dsl/compile/compile.ts'
import type { Catalogue } from '../../dsl/program/action-spec.ts'
import type { Program } from '../../dsl/program/program.ts'
import { messageOf } from '../../dsl/util/text.ts'
import type { RemedyFacts, IncidentLoadRequest } from '../../workflows/contract/incident.ts'
import type { LoadedRun } from '../../workflows/contract/run-api.ts'
import { withContext } from '../start/begin-run.ts'
import { recordBeginning } from '../record/put-on-record.ts'
import { readRunbooks } from '../runbooks/runbooks.ts'
import type { WorkerParts } from '../parts.ts'
import { digestOf } from '../../audit/record/chain.ts'
import { systemOf } from '../../dsl/systems.ts'
import { compiledOnce } from '../runbooks/compiled-once.ts'

/** Records the start of an incident and its alerts. Throws `InputError` if the cluster is unknown. */
export async function beginIncident(request: IncidentLoadRequest, parts: WorkerParts): Promise<LoadedRun> {
  const { run, cluster, alerts: given } = request
  const { environment, catalogue } = parts
  const { alerts } = secrets.json({ alerts: given.map(({ signature: _signature, ...alert }) => alert) })
  const proven = await identifyAlerts(parts.authority, await parts.policy(), request)
  const starter = { ...proven, by: secrets.text(proven.by) }
  const inventory = await environment.inventory()
  let action: string
  try {
    action = systemOf(clusterNamed(inventory, cluster)).actions.diagnosis
  } catch (error) {
    throw new InputError(
      `The alert ${alertNames(alerts)} was not diagnosed. ${messageOf(error)} Correct its label, or add a selector to the alert rules.`,
    )
  }
  const program = {
    ...diagnosis(action, catalogue),
    name: incidentWorkflow,
    title: `Alert ${alertNames(alerts)}`,
  }
  const loaded = { program, inputs: { cluster }, hash: digestOf(program) }
  const begun = { ...(await withContext(loaded, run, starter, parts)), alerts }
  const target = targetOf({ runbook: inspection, clusters: [cluster] }, inventory)
  const admission = await admit(parts, { run, starter, loaded: begun, given: {}, target, inventory })
  return recordBeginning(admission, { run }, parts)
}

function diagnosis(action: string, catalogue: Catalogue): Program {
  const text = `runbook: 1
name: incident
title: Alert
inputs:
  cluster: { type: cluster, description: The cluster of the alert }
cluster: \${{ inputs.cluster }}
steps:
  - { id: diagnosis, uses: ${action} }
`
  const compiled = compileRunbook({ file: 'incident.yaml', text, catalogue })
  if (!compiled.ok) throw new Error(`The diagnosis runbook is invalid: ${compiled.problems[0]?.message}`)
  return compiled.value
}

/** Reads the facts about a remedy runbook. Throws `InputError` if it is unknown or invalid. */
export async function readRemedyFacts(
  runbook: string,
  { runbooks, catalogue }: WorkerParts,
): Promise<RemedyFacts> {
  const { program, hash } = compiledOnce(runbook, await readRunbooks(runbooks), catalogue)
  const needsPerson = whyNotUnattended(program, catalogue)
  return { hash, takesCluster: Object.hasOwn(program.inputs, 'cluster'), ...(needsPerson && { needsPerson }) }
}
