import { expect, test } from '@jest/globals'
import { draws, fc } from '../../../../test/support/properties.ts'
import { died, down, readable, sampleSurvey, silent, wiped } from '../../../../test/support/samples/survey.ts'
import { type HostFinding, judgeQuorum } from '../../quorum/guards/quorum-lost.ts'
import { quorumOf } from '../../quorum/status/serving.ts'
import { type Observation, type ObservedHost, unknownHost } from '../../diagnosis/observe/observation.ts'
import { diagnose } from '../../diagnosis/rules/diagnose.ts'
import { backupAt, decided, orRefusal, surveyOf } from '../../../../test/support/samples/recovery.ts'
import type { Finding } from '../../../engine/action/finding.ts'
import { adviceOf } from '../../../engine/action/advice.ts'

type Host = Partial<ObservedHost>

const blocked = (kind: string): Host => ({
  obstacles: [{ kind, breaks: true, text: 'It is so.', script: '' }],
})

/** The possible states of a member's host. */
const truths = {
  well: { open: 'yes' },
  frozen: { open: 'yes' },
  stopped: readable(),
  fenced: { ...readable(), fenced: true },
  off: silent,
  wiped,
  hidden: { ...wiped, ...blocked('other-data') },
  damaged: { ...readable(), ...died('walpb: crc mismatch', 'restarting') },
  unreadable: { service: 'stopped', damage: 'The database cannot be read.' },
  refused: { ...readable(), ...died('is out of range [lastIndex') },
  crashing: { ...readable(), ...died('odd', 'restarting', 2) },
  misconfigured: { ...readable(), ...died('failed to verify flags') },
  portTaken: { ...readable(), ...blocked('port') },
  full: { ...readable(), ...died('no space left on device'), freeBytes: 0 },
  foreign: { ...readable(), clusterId: 'other', memberId: 'ff' },
} satisfies Record<string, Host>

/** How each fact appears when it could not be read. */
const hidings = {
  status: {},
  membership: {},
  ssh: { ...unknownHost, why: 'no answer.' },
  service: { service: 'unknown' },
  log: { lastStart: unknownHost.lastStart },
  data: {
    data: 'unknown',
    open: 'unknown',
    memberId: '',
    clusterId: '',
    damage: '',
    dataError: 'It was not read.',
  },
  database: { damage: '', dataError: 'It was not read.' },
  obstacles: { obstacles: [], examined: false, unknown: ['It was not examined.'] },
  disk: { freeBytes: -1, diskBytes: -1 },
  certificates: { certificates: [] },
  version: { version: '' },
  network: {},
} satisfies Record<string, Host>

type Hiding = keyof typeof hidings

interface Member {
  readonly truth: keyof typeof truths
  readonly expired: boolean
  readonly hidden: readonly Hiding[]
}

const keysOf = <Key extends string>(table: Record<Key, unknown>) =>
  fc.constantFrom(...Object.keys(table).filter((key): key is Key => key in table))

const clusters = fc.array(
  fc.record({
    truth: fc.oneof(fc.constant('well' as const), keysOf(truths)),
    expired: fc.integer({ min: 0, max: 5 }).map((n) => n === 0),
    hidden: fc.oneof(fc.constant([]), fc.array(keysOf(hidings), { maxLength: 3 })),
  }),
  { minLength: 1, maxLength: 7, size: 'max' },
)

/** Builds a cluster observation, including the verdict that the quorum guard would return. */
function observed(members: readonly Member[]): Observation {
  const size = members.length
  const lives = members.filter(({ truth }) => truth === 'well').length >= quorumOf(size)
  const answers = ({ truth, hidden }: Member) => truth === 'well' && !hidden.includes('status')
  const leader = lives ? members.findIndex(answers) : -1
  const isListed = members.some((one) => answers(one) && !one.hidden.includes('membership'))
  const named = <Value>(prefix: string, of: (one: Member, at: number) => Value) =>
    Object.fromEntries(members.map((one, at) => [`${prefix}${at + 1}`, of(one, at)]))
  const findings = members.flatMap((one, at): HostFinding[] => {
    const isOff = one.truth === 'off' || one.hidden.includes('ssh')
    const state =
      one.truth === 'well' ? 'alive' : isOff ? 'unseen' : one.truth === 'frozen' ? 'stalled' : 'down'
    return answers(one) ? [] : [{ host: `h${at + 1}`, state, why: 'It is silent.' }]
  })
  const seen = sampleSurvey({
    members: size,
    member: named('etcd-', (one, at) => ({
      ...(answers(one) ? { isLeader: at === leader } : down),
      ...(answers(one) && !lives && { healthy: false, serves: 'no', why: 'It sees no leader' }),
      ...(!answers(one) && ['well', 'frozen', 'off'].includes(one.truth) && { serves: 'unknown' }),
      ...(!isListed && { id: '' }),
    })),
    host: named('h', ({ truth, expired }) => ({
      ...(expired && { certificates: [{ path: '/c', endsAt: '2025-01-01T00:00:00.000Z', days: -1 }] }),
      ...truths[truth],
    })),
    etcd: { voters: size, quorum: quorumOf(size) },
    ...(leader < 0 && { quorum: judgeQuorum(size, findings) }),
  })
  const hosts = seen.hosts.map((host, at): ObservedHost => {
    const hidden = members[at]?.hidden ?? []
    const { walEnd: _end, database: _database, ...unread } = host
    const isRead = !hidden.some((fact) => ['ssh', 'data', 'database'].includes(fact))
    const { host: name, member } = host
    const facts = host.reachable ? hidden.toSorted((a, b) => Number(a === 'ssh') - Number(b === 'ssh')) : []
    return Object.assign({}, isRead ? host : unread, ...facts.map((fact) => hidings[fact]), {
      host: name,
      member,
      at: seen.at,
    })
  })
  const of = (host: string) => members[Number(host.slice(1)) - 1]
  const ways = seen.ways
    .filter(({ from }) => !of(from)?.hidden.some((fact) => fact === 'network' || fact === 'ssh'))
    .map((way) =>
      ['well', 'frozen'].includes(of(way.to)?.truth ?? '') ? way : ({ ...way, state: 'closed' } as const),
    )
  return { ...seen, hosts, ways }
}

async function recovery(seen: Observation) {
  const survey = await surveyOf(seen, [backupAt(40)])
  return { survey, decision: orRefusal(() => decided(survey)) }
}

/** Ranks the most destructive remedy: 0 discards nothing, 1 a member, 2 writes. */
const harmOf = (findings: readonly Finding[]): number =>
  Math.max(
    0,
    ...findings
      .flatMap(({ remedy, alternatives }) => [remedy, ...alternatives])
      .map(({ discards }) => ['nothing', 'member', 'writes'].indexOf(discards)),
  )

/** A remedy with `acknowledgeUnreachable` is not automatic, because an operator supplies the missing fact. */
const isAutomatic = ({ remedy }: Finding): boolean =>
  remedy.kind === 'run' && !('acknowledgeUnreachable' in remedy.inputs)

/** A restore counts as decided even if it has to wait for new certificates. */
const isDecided = ({ remedy, code }: Finding): boolean => remedy.kind === 'run' || code === 'quorum-data-lost'

const runs = { numRuns: draws(4500) }

test('hiding a fact never yields a more destructive remedy', () =>
  fc.assert(
    fc.property(clusters, fc.nat(6), keysOf(hidings), (members, at, fact) => {
      const less = members.map((one, n) =>
        n === at % members.length ? { ...one, hidden: [...one.hidden, fact] } : one,
      )
      expect(harmOf(diagnose(observed(less)).filter(isAutomatic))).toBeLessThanOrEqual(
        harmOf(diagnose(observed(members)).filter(isDecided)),
      )
    }),
    runs,
  ))

test('a remedy that gives something up asks to confirm every silent host that it passes over', () =>
  fc.assert(
    fc.property(clusters, (members) => {
      const seen = observed(members)
      for (const { remedy, host } of diagnose(seen).filter((one) => one.remedy.discards !== 'nothing')) {
        const off = seen.hosts.filter(
          (each) => !each.reachable && (remedy.discards === 'writes' || each.host === host),
        )
        expect(remedy.inputs['acknowledgeUnreachable'] ?? '').toBe(off.map((each) => each.host).join(','))
      }
    }),
    runs,
  ))

test('inspect and recover never disagree', async () => {
  const codes = new Set<string>()
  await fc.assert(
    fc.asyncProperty(clusters, async (members) => {
      const seen = observed(members)
      const { survey, decision } = await recovery(seen)
      const advised = diagnose(seen).find(({ code }) => /^(quorum|cluster)-/.test(code))
      codes.add(survey.diagnosis.code)
      expect(survey.diagnosis.code).toBe(advised?.code ?? '')
      const { kind, runbook, discards } = advised?.remedy ?? {}
      const isAdvised = kind === 'run' && runbook === 'etcd-recover'
      const source = typeof decision === 'string' ? undefined : decision.source
      expect(source?.kind === 'start').toBe(isAdvised && discards === 'nothing')
      expect(source && source.kind !== 'start' ? 'writes' : discards).toBe(discards)
      expect(isAdvised && survey.diagnosis.method === 'none').toBe(false)
      expect(source?.kind === 'start' && source.hosts.length === 0).toBe(false)
    }),
    runs,
  )
  expect(codes.size).toBeGreaterThanOrEqual(9)
})

test('no message has a hole, and every finding has evidence with its time', () =>
  fc.assert(
    fc.asyncProperty(clusters, async (members) => {
      const seen = observed(members)
      const findings = diagnose(seen)
      const { decision } = await recovery(seen)
      const texts =
        typeof decision === 'string'
          ? [decision]
          : [
              ...decision.question.consequences.map(({ text }) => text),
              ...decision.question.evidence.split('\n'),
            ]
      for (const text of [...adviceOf(seen, findings).advice, ...texts])
        expect(text).not.toMatch(/^\s|^$| {2}| [.,:;](\s|$)|\(\)|:\.|\s$|undefined|NaN| -1\b|\[object/)
      for (const { evidence } of findings) {
        expect(evidence).not.toEqual([])
        expect(evidence.filter(({ at }) => Number.isNaN(Date.parse(at)))).toEqual([])
      }
    }),
    runs,
  ))
