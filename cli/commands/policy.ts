import type { Archive } from '../../audit/record/archive.ts'
import type { TemporalConnection } from '../../client/connection.ts'
import type { Wish } from '../../dsl/policy/permit.ts'
import { canonicalName } from '../../dsl/policy/person.ts'
import { suggest } from '../../dsl/util/near.ts'
import { type Command, type Invocation, UsageError, exitCodes } from '../command.ts'
import { withConnection } from '../connection.ts'
import { currentUser } from '../identity.ts'
import { inventoryFile } from '../files/inventory-file.ts'
import { readRules } from '../files/read-rules.ts'
import { recordFlag, withRecord } from '../record.ts'
import { plainLine } from '../view/terminal.ts'
import { policyInit } from './policy-init.ts'
import { policyWindows } from './policy-windows.ts'
import { inventoryFlag } from '../files/inventory-file.ts'
import { systemOf } from '../../dsl/systems.ts'

const check: Command = {
  name: 'policy check',
  usage: 'WHO ACTION RUNBOOK [--cluster C] [--host H]',
  summary: 'check whether the policy allows an action, and by what rule',
  details: `WHO is a user name, schedule or alert. ACTION is look, plan, run, decide or override.
Example: quorate policy check ada run ${systemOf().runbooks.backup} --cluster prod. Exits with code 0 if allowed and 1 if denied.`,
  flags: {
    cluster: { short: 'c', multiple: true, value: 'CLUSTER', help: 'the cluster that the run targets' },
    host: { multiple: true, value: 'HOST', help: 'a host that the run targets or locks' },
    policy: { value: 'FILE', help: 'the policy (default: QUORATE_POLICY)' },
    inventory: inventoryFlag,
  },
  positionals: { min: 3, max: 3 },
  async run({ positionals: [who = '', action, runbook = ''], flags, terminal, environment, print }) {
    const { permit, requirementsFor, targetOf, wishText } = await import('../../dsl/policy/permit.ts')
    const { closureOf, governs } = await import('../files/policy-parts.ts')
    const { abilities, standings } = await import('../../dsl/policy/rules.ts')
    const { unmatchedTerms } = await import('../../dsl/policy/unmatched.ts')
    const ability = abilities.find((one) => one === action)
    if (ability === undefined)
      throw new UsageError(`Invalid action "${action}": expected one of ${abilities.join(', ')}.`)
    const { policy, inventory } = await readRules(environment, flags)
    const [clusters, hosts] = [flags.texts('cluster'), flags.texts('host')]
    for (const [kind, names, known] of [
      ['cluster', clusters, inventory.clusters],
      ['host', hosts, inventory.hosts],
    ] as const) {
      const unknown = names.find((name) => !Object.hasOwn(known, name))
      if (unknown !== undefined)
        throw new UsageError(
          `The inventory has no ${kind} "${unknown}". ${suggest(unknown, Object.keys(known)) ?? ''}`,
        )
    }
    const { loadLocalRunbooks } = await import('../files/runbook-files.ts')
    const runbooks = (await loadLocalRunbooks(environment)).map(({ name }) => name)
    const warn = (text: string) => terminal.err(plainLine(`Warning: ${text}`))
    for (const { message } of unmatchedTerms(policy, inventory)) warn(message)
    if (!runbooks.includes(runbook))
      warn(`runbook "${runbook}" not found on this machine. ${suggest(runbook, runbooks) ?? ''}`)
    const standing = standings.find((one) => one === who)
    const target = targetOf({ runbook, clusters, hosts }, inventory)
    const wish: Wish = {
      ...(standing ? { standing } : { person: canonicalName(who, policy.aliases) }),
      ability,
      target,
    }
    const permission = governs(policy) ? permit(policy, wish, inventory) : undefined
    const requirements = requirementsFor(policy, target, inventory)
    const allowed = permission?.ok ?? true
    const rule = permission?.ok ? permission.rule : undefined
    const reason =
      rule === undefined
        ? 'the policy has no "allow" section and so allows everything'
        : `the rule "${rule}" allows it`
    const message =
      permission?.ok === false
        ? `No: ${permission.why}`
        : `Yes: ${who} can ${wishText(wish)}, because ${reason}.`
    const terms = requirements.map(
      ({ name, harm, people, roles }) =>
        `The rule "${name}" requires ${people} ${people === 1 ? 'approval' : 'approvals'}${roles ? ` from the role ${roles.join(' or ')}` : ''} before any ${harm}.`,
    )
    const closure = closureOf(policy, target, inventory, Date.now())
    const closed = closure ? [`No disruption is allowed now: ${closure.why}`] : []
    const lines = [message, ...(allowed && ability === 'run' ? [...terms, ...closed] : [])]
    print({ allowed, rule, message, target, requirements, closure }, lines.map(plainLine).join('\n'))
    return allowed ? exitCodes.done : exitCodes.failed
  },
}

const adopt: Command = {
  name: 'policy adopt',
  usage: '[RUN ... | --all]',
  summary: 'admit runs that started before the policy had "allow", or that the audit log has lost',
  details: `Without arguments, lists these runs. Review each with \`quorate show\` first, because its requester was never verified.
A run that the audit log has lost must be named by its full ID. The command writes to the audit log, so run it with a worker's settings.`,
  flags: { all: { help: 'adopt all such runs' }, ...recordFlag },
  positionals: { min: 0, max: 1000 },
  run: (invocation) =>
    withConnection(invocation, (connection) =>
      withRecord({ ...invocation, write: true }, (store) => adoptRuns(invocation, connection, store)),
    ),
}

async function adoptRuns(invocation: Invocation, connection: TemporalConnection, store: Archive) {
  const { positionals: named, flags, environment, print } = invocation
  const { adoptionOf, findUnadmitted, restoreStart } = await import('../open-admissions.ts')
  for (const id of named) await restoreStart(connection, store, id)
  const open = await findUnadmitted(connection, store)
  const isNamed = (id: string, name: string): boolean => id === name || id.endsWith(`-${name}`)
  const unknown = named.find((name) => !open.some(({ id }) => isNamed(id, name)))
  if (unknown !== undefined)
    throw new UsageError(
      `${unknown} is not an active run that needs adopting. Run \`quorate policy adopt\` to list them. Nothing was adopted.`,
    )
  const chosen = open.filter(({ id }) => flags.on('all') || named.some((name) => isNamed(id, name)))
  if (chosen.length > 0) {
    const { seeInventory } = await import('../files/current-inventory.ts')
    const { inventory } = await seeInventory(inventoryFile(undefined, environment), { environment })
    for (const run of chosen)
      await store.append([await adoptionOf(run, currentUser(environment), connection, store, inventory)])
  }
  const rows = open.map((run) => ({ id: run.id, by: run.began.by, adopted: chosen.includes(run) }))
  const lines = rows.map(({ id, by, adopted }) =>
    adopted
      ? `Adopted ${id}.`
      : `${id}, started by ${by}, has not been admitted. To adopt it: quorate policy adopt ${id}`,
  )
  print(rows, lines.map(plainLine).join('\n') || 'No active runs need to be adopted.')
}

export const policyCommands: readonly Command[] = [policyInit, check, policyWindows, adopt]
