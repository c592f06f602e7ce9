import { expect, test } from '@jest/globals'
import {
  alarms,
  died,
  down,
  readable,
  type Sample,
  sampleSurvey,
  silent,
  wiped,
} from '../../../../test/support/samples/survey.ts'
import { diagnosisOf } from '../../../../views/diagnosis.ts'
import { inspectionLines, inspectionRows, screenRows } from '../../../../views/inspection.ts'
import { lineText } from '../../../../views/run/lines.ts'
import { adviceOf } from '../../../engine/action/advice.ts'
import { copyOf, noHistory, type PlacedCopy } from '../../backup/history/copy.ts'
import { diagnose } from '../rules/diagnose.ts'
import { overviewOf } from './overview.ts'
import { memberTableLines } from './tables.ts'

function inspected(sample: Sample) {
  const seen = sampleSurvey(sample)
  const findings = diagnose(seen)
  const overview = overviewOf(seen, findings, {
    answer: 'no',
    restorable: null,
    summary: 'No.',
    problems: [],
  })
  const outputs = { ...adviceOf(seen, findings), findings, overview, etcd: seen.etcd }
  const lines = inspectionLines(outputs) ?? []
  return { outputs, rows: screenRows(lines), lines: lines.map(lineText), members: memberTableLines(seen) }
}

const twoDown = { member: { 'etcd-1': { isLeader: false, healthy: false }, 'etcd-2': down, 'etcd-3': down } }

/** h1 serves alone, h2 has no data, and h3 still runs in the original cluster. */
const startedEmpty = (...copies: readonly Partial<PlacedCopy>[]): Sample => ({
  member: { 'etcd-2': { ...down, id: '' }, 'etcd-3': { id: '', healthy: false, stray: true } },
  host: { h2: wiped, h3: { clusterId: 'old' } },
  etcd: { voters: 1, quorum: 1, margin: 0 },
  quorum: { lost: 'no' },
  history: {
    ...noHistory,
    startedEmpty: true,
    served: copyOf({ clusterId: 'c1', revision: 242 }, { kind: 'member', host: 'h1' }),
    copies: [{}, ...copies].map((more) =>
      copyOf(
        { clusterId: 'old', revision: 950 },
        { kind: 'member', host: 'h3', place: 'diverged', lost: true, isUnproven: true, ...more },
      ),
    ),
  },
})

const withoutLog = (error: string) => ({ ...died(error), memberId: '' })

const hasLost = 'demo has lost writes: h1 started empty, and serves revision 242.'
const recover = 'Run: quorate run etcd-recover -c demo'

test.each<[string, Sample, readonly string[]]>([
  [
    'all is well',
    {},
    [
      'demo is healthy: 3 members, leader etcd-1, failure tolerance 1, etcd 3.6.16.',
      'h1, h2, h3 serve the same data, at revision 7.',
      'Nothing to run.',
    ],
  ],
  [
    'a check failed',
    { unknown: ['The clock of h2 was not read.'] },
    [
      'The members of demo are healthy, but 1 check could not be completed.',
      'h1, h2, h3 serve the same data, at revision 7.',
      'Nothing to run.',
    ],
  ],
  [
    'a member is stopped',
    { member: { 'etcd-2': down }, host: { h2: readable() } },
    [
      'etcd-2 is down: etcd is stopped on h2.',
      'h1, h3 serve the same data, at revision 7. One more failure would cost quorum.',
      'Run: quorate run etcd-start-members -c demo -i members=etcd-2',
    ],
  ],
  [
    'most are stopped',
    { ...twoDown, host: { h2: readable(), h3: readable() } },
    [
      'demo has lost quorum: etcd is not running on h2, h3.',
      'h1, h2, h3 have data, up to at least revision 50.',
      'Run: quorate run etcd-recover -c demo',
    ],
  ],
  [
    'one has no data and one is silent',
    { ...twoDown, host: { h2: wiped, h3: silent } },
    [
      'demo has lost quorum: only h1 can still run. Bring h3 back if you can.',
      'h1 has data. h2 has no data. The state of the data on h3 is unknown. No usable backup was found.',
      'Run: quorate run etcd-recover -c demo -i acknowledgeUnreachable=h3',
    ],
  ],
  [
    'one was wiped and restarted, and one has a damaged log',
    {
      ...twoDown,
      host: {
        h2: withoutLog('member 1 has already been bootstrapped'),
        h3: withoutLog('walpb: crc mismatch'),
      },
    },
    [
      'demo has lost quorum: only h1 can still run.',
      'h1 has data. etcd found no data on h2. The data on h3 is damaged. No usable backup was found.',
      'Run: quorate run etcd-recover -c demo',
    ],
  ],
  [
    'a full disk comes before the outage',
    { ...twoDown, host: { h2: { ...readable(), freeBytes: 0 }, h3: readable() } },
    [
      'demo has lost quorum. h2 has 0 B of 40 GiB free where etcd-2 stores its data.',
      'h1, h2, h3 have data, up to at least revision 50.',
      'Run nothing yet. This needs a repair or a decision first.',
    ],
  ],
  ['a member started empty', startedEmpty(), [hasLost, 'h3 has your data, up to revision 950.', recover]],
  [
    'a backup has more than the member',
    startedEmpty({ kind: 'backup', host: 'h4', revision: 990 }),
    [hasLost, 'Lost writes are in: h3 (revision 950), a backup on h4 (revision 990).', recover],
  ],
  [
    'an inspection saw more than any copy has',
    startedEmpty({ kind: 'observation', host: '', revision: 990 }),
    [hasLost, 'Lost writes are in: h3 (revision 950). The cluster had reached revision 990.', recover],
  ],
  [
    'the database is full',
    { etcd: alarms(['NOSPACE', 'etcd-1']) },
    [
      'demo is rejecting writes, because its database has reached its quota (NOSPACE).',
      'h1, h2, h3 serve the same data, at revision 7.',
      'Run: quorate run etcd-maintenance -c demo -i compact=false',
    ],
  ],
])('the first three lines if %s', (_situation, sample, opening) => {
  const { lines, rows, outputs } = inspected(sample)
  expect(lines.slice(0, 3)).toEqual(opening)
  expect(rows).toBeLessThanOrEqual(
    outputs.next.kind === 'none' ? inspectionRows.healthy : inspectionRows.most,
  )
})

test('the only copy of the lost writes is neither a stray nor to be given up, in any output', () => {
  const { lines, members, outputs } = inspected(startedEmpty())
  expect(members.at(-1)).toMatch(/h3 +HAS THE LOST WRITES/)
  expect(outputs.findings.filter(({ host }) => host === 'h3')).toEqual([])
  expect(/etcd-[a-z-]+/.exec(lines.join('\n'))?.[0]).toBe('etcd-recover')
  expect(lines.at(-1)).toBe('Follows from this: member-removed (h2), voters-too-few.')
})

test('an alert opens like an inspection', () => {
  const { lines, outputs } = inspected(startedEmpty())
  expect(diagnosisOf(outputs).overview?.lines).toEqual([lines[0], lines[1], lines[4]])
})
