import { inspectionLines, inspectionRows, screenRows } from '../../../views/inspection.ts'
import { lineText } from '../../../views/run/lines.ts'
import { servingLeaders } from '../world/raft.ts'
import { dataIn } from '../world/world.ts'
import type { Survey } from './honesty.ts'
import { type Judge, keysText } from './judge.ts'
import { copiesIn, isInReach, proves } from './truth.ts'

/** Compares the first three lines of an inspection with the world, and its length with a screen. */
export function judgeOpening(judge: Judge, survey: Survey): void {
  const lines = inspectionLines(survey) ?? []
  const texts = lines.map(lineText)
  const [problem = '', data = '', action = ''] = texts
  const report = (cause: string, why = '') =>
    judge.report('false-claim', `the opening: ${cause}`, [why, ...texts].join(' '))
  if (screenRows(lines) > inspectionRows.most) report('too long')
  if (texts.some((line) => / {2}|undefined|NaN|revision -1/.test(line))) report('a hole')
  if (/\betcd-[a-z]/.test(problem + data)) report('a runbook before the command')
  if (survey.next.kind === 'run' && action !== `Run: ${survey.next.command}`) report('another command')

  const { world, writes } = judge
  const named = (claim: string) =>
    new RegExp(String.raw`((?:h\d+, )*h\d+) (?:has|have|serves?) ${claim}`).exec(data)?.[1]?.split(', ') ?? []
  const copies = copiesIn(world)
  const dataOn = (name: string) => {
    const host = world.hosts.find((one) => one.name === name)
    return host && (host.data ?? dataIn(host, judge.cluster().etcd[name]?.dataDir ?? ''))
  }
  for (const name of named('(?:the |the same )?data')) if (!dataOn(name)) report('data that is not there')
  const served = copies.filter(
    ({ kind, host }) => kind === 'member' && host.name === survey.history.served.host,
  )
  const reachable = copies.filter((one) => isInReach(one, judge.cluster()))
  const lost = writes.filter(
    ({ key, isSettled, isAnnounced }) =>
      !isSettled &&
      !isAnnounced &&
      !served.some(({ has }) => has(key)) &&
      reachable.some((one) => proves(one, key)),
  )
  for (const name of named('your data')) {
    const lacking = lost.filter(
      ({ key }) => !copies.some((one) => one.host.name === name && one.kind === 'member' && one.has(key)),
    )
    if (lacking.length > 0) report('an incomplete copy', `${name} lacks ${keysText(lacking)}.`)
  }
  const holders = copies.filter((one) =>
    survey.history.copies.some(
      (copy) => copy.lost && copy.kind === 'member' && one.kind === 'member' && copy.host === one.host.name,
    ),
  )
  const [oldest] = served[0]?.database.events ?? []
  if (survey.history.startedEmpty && oldest && holders.some(({ has }) => has(oldest.key)))
    report('an empty start')
  if (problem.includes(' is healthy') && servingLeaders(world).length === 0) report('health without a leader')
}
