import type { Survey } from '../judge/honesty.ts'
import { copiesIn, whyUnhealthy } from '../judge/truth.ts'
import { powerOn, stopService } from '../world/service.ts'
import type { World } from '../world/world.ts'
import { manualWork } from './manual-work.ts'
import type { Session } from './session.ts'

/** An operator who does what etcd-inspect says. */

const mostRounds = 14

/** Describes everything that a remedy can change. */
const stateOf = ({ hosts, inventory }: World): string =>
  JSON.stringify([
    inventory,
    hosts.map(({ isOn, isStarted, process, fence, data, obstacles, installed, unmounted }) => [
      [isOn, isStarted, process?.state, !fence, obstacles.size, installed, !unmounted],
      [data?.memberId, data?.database.members],
    ]),
  ])

/** Follows one piece of advice. Returns false if there is nothing more to do. */
export async function followOnce(session: Session, survey: Survey, isJudged: boolean): Promise<boolean> {
  const { judge, world } = session
  const { next, findings } = survey
  if (next.kind === 'none') {
    const why = whyUnhealthy(world)
    if (why !== '') judge.report('false-all-clear', why.replace(/\bh\d\b/g, 'a host'), `In truth, ${why}.`)
    judge.atAllClear()
    return false
  }
  const code = findings[0]?.code ?? ''
  if (next.kind === 'person' && removeObstacles(session, survey)) return true
  const work = next.kind === 'person' && manualWork[code]?.(session, survey)
  if (work) return work === 'done'
  if (next.command !== '') return Boolean(await session.run(next.runbook, next.inputs))
  const isHopeless = !copiesIn(world).some(
    ({ data, kind }) => kind === 'backup' || (kind === 'member' && !data?.isDamaged && !data?.lacksLog),
  )
  if (isJudged && !(code === 'quorum-data-lost' && isHopeless)) judge.report('dead-end', code, next.text)
  return false
}

/** Does what the advice asks for the hosts that it names, if they really need it. */
function removeObstacles(session: Session, { next, findings }: Survey): boolean {
  const named = session.world.hosts.filter(
    ({ name }) => next.text.includes(name) || findings[0]?.code === 'cluster-unreachable',
  )
  const repairs = [
    ['mounts the data disk', named.filter(({ unmounted, isOn }) => unmounted && isOn)],
    [
      'repairs the network and the permissions',
      named.filter(({ obstacles, isOn }) => isOn && obstacles.size > 0),
    ],
    ['switches the power on', named.filter(({ isOn }) => !isOn && next.command === '')],
  ] as const
  const [what, hosts = []] = repairs.find(([, some]) => some.length > 0) ?? []
  if (!what) return false
  const repair = () => {
    for (const host of hosts) {
      if (!host.isOn) powerOn(host)
      else if (!host.unmounted) host.obstacles.clear()
      else {
        stopService(host)
        Object.assign(host, { data: host.unmounted.data, unmounted: undefined })
      }
    }
  }
  session.byHand(
    `The operator ${what} on ${hosts.map(({ name }) => name).join(', ')}.`,
    repair,
    !hosts[0]?.isOn,
  )
  return true
}

/** Follows the advice to its end, and judges the progress. */
export async function followAdvice(session: Session): Promise<void> {
  const seen = new Set<string>()
  for (let round = 0; ; round++) {
    const survey = await session.inspect()
    if (!survey) return
    const { next, findings } = survey
    const situation = `${findings[0]?.code} ${next.command} ${stateOf(session.world)}`
    if (seen.has(situation) || round === mostRounds)
      return session.judge.report(
        'circle',
        `${findings[0]?.code} and ${next.runbook || 'a person'}`,
        next.text,
      )
    seen.add(situation)
    if (!(await followOnce(session, survey, true))) return
  }
}
