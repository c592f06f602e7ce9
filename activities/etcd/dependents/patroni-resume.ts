import { z } from 'zod'
import { commandText } from '../../../dsl/program/named-command.ts'
import { no, yes } from '../../common/answer.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { waitForAll } from '../../common/on-every-host.ts'
import { type ActionContext, defineAction, type Precondition } from '../../engine/action/action.ts'
import { findHealthyEndpoint } from '../inspect/serving-endpoint.ts'
import { distinctServers, type Hold, isHeld, readHolds, noteKey } from '../patroni/hold.ts'
import { releaseHold } from '../patroni/release.ts'
import { type PatroniCluster, patroniName, primaryOf, primaryText, readPatroni } from '../patroni/state.ts'
import { type DeclaredServer, readDeclared } from './patroni-servers.ts'
import { writeAll } from '../leases/rewrite.ts'
import { choosePrimary, positionsText } from '../patroni/choose-primary.ts'
import { problemsOf } from '../../common/problems.ts'

const input = z.strictObject({
  cluster: z.string().describe('The restored etcd cluster'),
  scope: z
    .string()
    .default('')
    .describe('One Patroni cluster, as SCOPE or /NAMESPACE/SCOPE. Default: all that are on hold'),
  primary: z
    .string()
    .default('')
    .describe('The server to make the primary, even if another may have newer rows'),
})

type Input = z.output<typeof input>

async function findHolds({ cluster, scope }: Input, context: ActionContext) {
  const keyspace = (await findHealthyEndpoint(context, cluster)).keyspace(context.signal)
  const all = await readHolds(keyspace)
  return {
    keyspace,
    all,
    holds: all.filter(({ prefix }) => prefix.endsWith(`/${scope}/`.replace(/\/+/g, '/'))),
  }
}

const primaryRegistered: Precondition<Input> = {
  name: 'patroni-server-registered',
  requires:
    'If a scope or a primary is named, exactly one such Patroni cluster is on hold, and that server has registered in it.',
  inputs: ['cluster', 'scope', 'primary'],
  check: async (asked, context) => {
    if (asked.scope + asked.primary === '') return yes
    const { keyspace, all, holds } = await findHolds(asked, context)
    const [hold] = holds
    if (!hold?.isActive && context.isRepeated) return yes
    if (!all.some(({ isActive }) => isActive))
      return no('No Patroni cluster is on hold. Use patronictl to change the primary.')
    if (!hold || holds.length > 1) return no(`Set scope to one of these: ${all.map(patroniName).join(', ')}.`)
    const names = (await readPatroni(keyspace, hold.prefix, 0))?.servers.map(({ name }) => name) ?? []
    return asked.primary === '' || names.includes(asked.primary)
      ? yes
      : no(
          `${asked.primary} has not registered in ${patroniName(hold)} (registered: ${names.join(', ') || 'none'}). Start Patroni on it first.`,
        )
  },
}

export const patroniHolds = defineAction({
  name: 'patroni.holds',
  title: "compare Patroni's servers",
  doc: 'Reports what the servers of each Patroni cluster on hold have registered so far, and checks the inputs for patroni.resume.',
  effect: 'read',
  needs: ['api'],
  subject: ['cluster'],
  input,
  output: z.strictObject({
    problems: z.array(z.string()).describe('Why patroni.resume would refuse these inputs'),
    obstacles: z.array(z.string()).describe('Why no primary can be chosen at the moment'),
    positions: z.array(z.string()).describe("The servers' timelines and WAL positions"),
  }),
  example: { cluster: 'demo' },
  complete: (given) => ({ problems: [], obstacles: [], positions: [], ...given }),
  run: async (asked, context) => {
    const { keyspace, all, holds } = await findHolds(asked, context)
    const declared = await readDeclared({ context, cluster: clusterNamed(context.inventory, asked.cluster) })
    const [obstacles, positions]: [string[], string[]] = [[], []]
    for (const hold of holds) {
      const now = await readPatroni(keyspace, hold.prefix, 0)
      if (!now) continue
      const choice = choosePrimary(expectedServers(hold, now, declared, all), now.servers)
      if ('why' in choice) obstacles.push(choice.why)
      positions.push(positionsText(now.servers))
    }
    return { problems: problemsOf(await primaryRegistered.check(asked, context)), obstacles, positions }
  },
})

export const patroniResume = defineAction({
  name: 'patroni.resume',
  title: 'give Patroni a safe primary',
  doc: 'Ends the hold that leases.replace put on each Patroni cluster. A running primary gets the leader lock back. Otherwise, waits until every known server has reported its WAL position, and gives the lock to the one that has all rows. If that cannot be determined, the cluster stays on hold and `advice` says what to do.',
  effect: 'change',
  needs: ['api'],
  subject: ['cluster'],
  input,
  output: z.strictObject({
    outcomes: z.array(z.string()).describe("Each Patroni cluster's primary and timeline, before and after"),
    advice: z.array(z.string()).describe('One entry for each Patroni cluster that is left without a primary'),
  }),
  example: { cluster: 'demo' },
  complete: (given) => ({ outcomes: [], advice: [], ...given }),
  timeoutMs: 30 * 60_000,
  preconditions: [primaryRegistered],
  harm: ({ primary }) => (primary === '' ? undefined : { kind: 'data-loss', source: primary }),
  run: async (asked, context) => {
    const cluster = clusterNamed(context.inventory, asked.cluster)
    const [{ keyspace, all, holds }, declared] = await Promise.all([
      findHolds(asked, context),
      readDeclared({ context, cluster }),
    ])
    const release = async (hold: Hold) => {
      const expected = (now: PatroniCluster) => expectedServers(hold, now, declared, all)
      return { hold, ...(await releaseHold({ context, keyspace, hold, expected, primary: asked.primary })) }
    }
    const ends = await waitForAll(holds.map(release))
    await writeAll(
      keyspace,
      ends.flatMap((end) => (isHeld(end.cluster) ? [] : { key: noteKey(end.hold.prefix) })),
    )
    return {
      outcomes: ends.map(
        ({ hold, cluster: now }) =>
          `${patroniName(hold)}: ${hold.before} in the restored data; ${primaryText(now)} now${now.isPaused ? ' (paused)' : ''}`,
      ),
      advice: ends.flatMap(({ cluster: now, why }) =>
        primaryOf(now) ? [] : adviceFor(asked.cluster, now, why),
      ),
    }
  },
})

/** Adds the servers in the inventory, which may be newer than the backup. One without a name is known by its address. */
function expectedServers(
  hold: Hold,
  now: PatroniCluster,
  declared: readonly DeclaredServer[],
  all: readonly Hold[],
) {
  const known = new Set([...all, ...now.servers].flatMap(({ addresses }) => addresses))
  const own = declared.filter(({ config }) => (config?.prefix ?? hold.prefix) === hold.prefix)
  const names = own.map(
    ({ host, address, config }) => config?.name || (known.has(address) ? '' : `the server on ${host}`),
  )
  return distinctServers([...names, ...hold.names])
}

function adviceFor(cluster: string, now: PatroniCluster, why: string): string {
  const problem = `Patroni cluster ${patroniName(now)} has no leader. ${why}`
  if (!isHeld(now)) return problem
  const command = commandText({ runbook: 'etcd-resume-patroni', cluster })
  return `${problem} Start Patroni on every server, or restart it if it cannot reach etcd, then run ${command}. To choose a server and give up the rows that it lacks, add -i primary=NAME.`
}
