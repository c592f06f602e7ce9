import { unmatchedTerms } from '../../dsl/policy/unmatched.ts'
import { hasPolicy } from '../../dsl/util/worker-identity.ts'
import { whyScheduleStops } from '../policy-advice.ts'
import { freshPollers, type TemporalConnection } from '../../client/connection.ts'
import { listSchedules } from '../../client/schedule.ts'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import { permit, type Subject, targetOf, inspection } from '../../dsl/policy/permit.ts'
import { isAmong } from '../../dsl/policy/person.ts'
import { governs, type Policy } from '../../dsl/policy/policy.ts'
import { listed } from '../../dsl/util/near.ts'
import { findUnadmitted } from '../open-admissions.ts'
import { withRecord } from '../record.ts'
import { type DoctorFinding, findingsOf } from './finding.ts'
import { systemOf, isInspection } from '../../dsl/systems.ts'
import { isListed } from '../../dsl/policy/two-people.ts'
import type { Archive } from '../../audit/record/archive.ts'
import { recordOf } from '../../dsl/util/json.ts'

const { ok, warning, problem } = findingsOf('policy')

/** Reports gaps in a policy, and the automatic runs that it blocks. */
export function checkPolicy(
  policy: Policy | undefined,
  inventory: Inventory,
  { hasAlerts, runbooks }: { readonly hasAlerts: boolean; readonly runbooks: readonly string[] },
): readonly DoctorFinding[] {
  const clusters = Object.values(inventory.clusters).flatMap(({ name, backup }) =>
    backup?.continuous ? name : [],
  )
  const stopped = (subject: Subject, runbook: string, names: readonly string[]) =>
    names.filter((name) => {
      const target = targetOf({ runbook, clusters: [name] }, inventory)
      return !governs(policy) || !permit(policy, { ...subject, ability: 'run', target }, inventory).ok
    })
  const backups = stopped({ standing: 'continuous-backup' }, systemOf().runbooks.backup ?? '', clusters)
  const alerts = hasAlerts ? stopped({ standing: 'alert' }, inspection, Object.keys(inventory.clusters)) : []
  const { signers = {}, roles = {} } = policy ?? {}
  const keys = Object.entries(signers)
  const gateways = keys.filter(([, { people }]) => people === undefined).map(([name]) => name)
  const keyless = [...new Set(Object.values(roles).flat())].filter(
    (name) => !keys.some(([, { people = [] }]) => isAmong(name, people)),
  )
  const isSigned = policy?.unsigned === 'refuse'
  return [
    governs(policy) &&
      ok(`Workers with this policy execute only admitted runs. Rules under "allow": ${policy.allow.length}.`),
    ...unmatchedTerms(policy, inventory, runbooks).map(({ message, permitsMore }) =>
      permitsMore
        ? problem(
            `${message} The rule may therefore allow more than you intended.`,
            'Fix or remove that term.',
          )
        : warning(message, 'Fix or remove that term.'),
    ),
    policy !== undefined &&
      !isSigned &&
      warning(
        'User names are not verified: a client can start runs and make decisions under any name.',
        'Add "signers" and set "unsigned: refuse".',
      ),
    policy !== undefined &&
      policy.requesterApproves !== false &&
      warning(
        'Users can approve outages and data loss in their own runs, even in advance.',
        'Set "requesterApproves: false", or add a rule under "require".',
      ),
    policy !== undefined &&
      !policy.requireAsk &&
      warning(
        'An answer without a question number applies to whichever question is pending.',
        'Set "requireAsk: true". Scripts then need --ask.',
      ),
    isSigned && gateways.length > 0 && ok(`These keys can sign for any user: ${listed(gateways)}.`),
    isSigned &&
      governs(policy) &&
      keyless.length > 0 &&
      warning(
        `These users have no personal key and can act only through chat: ${listed(keyless, 10)}.`,
        'Have them run `quorate key`, and add the output under "signers".',
      ),
    backups.length > 0 &&
      stops(
        policy,
        `the continuous backup of ${listed(backups, 10)}`,
        'Add a rule with "standing: continuous-backup" and "may: run".',
      ),
    alerts.length > 0 &&
      stops(
        policy,
        `alert diagnosis on ${listed(alerts, 10)}`,
        'Add a rule with "standing: alert" and "may: [look, plan]", and give `quorate alerts` a key.',
      ),
  ].filter((finding) => finding !== false)
}

/**
 * Finds schedules and active runs that the policy blocks, or that would be blocked once the policy has `allow` rules.
 */
export async function checkStarts(
  policy: Policy | undefined,
  inventory: Inventory,
  connection: TemporalConnection,
  environment: NodeJS.ProcessEnv,
): Promise<readonly DoctorFinding[]> {
  const schedules = (await listSchedules(connection)).flatMap((schedule) => {
    const why = governs(policy)
      ? whyScheduleStops(policy, schedule, inventory)
      : 'It will need a signature and a rule with "standing: schedule".'
    return why === undefined
      ? []
      : [stops(policy, `the schedule ${schedule.name}`, `${why} Fix the policy or recreate the schedule.`)]
  })
  if (policy === undefined) return schedules
  const unruled = (await freshPollers(connection)).filter((identity) => !hasPolicy(identity))
  const open = await withRecord({ environment }, (store) => findUnadmitted(connection, store))
  return [
    ...unruled.map((identity) =>
      (governs(policy) ? problem : warning)(
        `Worker ${identity} does not report having a policy, so it may execute any run for anyone.`,
        'Restart it with QUORATE_POLICY. A stopped worker stays in this list for 75 s.',
      ),
    ),
    ...schedules,
    ...(await withRecord({ environment }, (store) => checkPeople(policy, store))),
    ...open.map(({ id }) => stops(policy, `the active run ${id}`, 'Adopt it with `quorate policy adopt`.')),
  ]
}

/** Names the recent users whom the two-person rule cannot tell apart from the users of other signers. */
async function checkPeople(policy: Policy, store: Archive): Promise<readonly DoctorFinding[]> {
  if (policy.signers === undefined) return []
  const names = new Set<string>()
  const among = (await store.runKinds()).filter(({ runbook }) => !isInspection(runbook))
  for (const { run } of (await store.runs({ among, limit: 1000 })).runs)
    for (const { name, data } of await store.eventsNamed(run, [
      'run.admitted',
      'decision.checked',
      'person.refused',
    ])) {
      const { by, signer, standing } = recordOf(name === 'person.refused' ? data.entry : data)
      if (typeof by === 'string' && signer && !standing && !isListed(policy, by)) names.add(by)
    }
  if (names.size === 0) return []
  return [
    warning(
      `The policy does not list ${listed([...names], 50)}. They count as a second person only for users of the same signer, such as the console.`,
      'List another name of a user under "aliases", and a different person under "roles".',
    ),
  ]
}

const stops = (policy: Policy | undefined, what: string, remedy: string): DoctorFinding =>
  governs(policy)
    ? problem(`The policy blocks ${what}.`, remedy)
    : warning(`A policy with "allow" would block ${what} unless a rule allows it.`, remedy)
