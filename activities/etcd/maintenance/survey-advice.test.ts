import { expect, test } from '@jest/globals'
import { judgeLog } from '../managers/exit-cause.ts'
import { adviceFor } from './survey-advice.ts'
import { down, type Sample, sampleSurvey, silent } from '../../../test/support/samples/survey.ts'
import type { SurveyedHost, SurveyedMove, NextStep } from './survey-view.ts'

const MiB = 2 ** 20
const GiB = 2 ** 30
const all = (to: string): string[] =>
  ['h1', 'h2', 'h3', 'h4'].filter((from) => from !== to).map((from) => `${from}>${to}`)
const ending = (days: number) => ({
  certificates: [{ path: '/pki/peer.crt', endsAt: '2026-12-01T10:00:00.000Z', days }],
})
const unseen = { ...down, serves: 'unknown' } as const
const died = (
  error: string,
  service: SurveyedHost['service'] = 'stopped',
  times = 1,
): Partial<SurveyedHost> => ({
  service,
  lastStart: judgeLog(
    `{"level":"info","msg":"Running: "}\n{"level":"fatal","error":"${error}"}\n`.repeat(times),
  ),
})
const advise = (sample: Sample) => adviceFor(sampleSurvey(sample), (host, script) => `ssh ${host} ${script}`)
const leaderless = {
  member: { 'etcd-1': { isLeader: false, healthy: false }, 'etcd-2': down, 'etcd-3': down },
}

/** The state of a cluster, then runbook and text of each piece of advice, in order. */
test.each<[string, Sample, readonly (readonly [runbook: string, words: RegExp])[]]>([
  ['all is well', {}, [['', /^demo is as it should be: there is nothing to do\.$/]]],

  [
    'a healthy member accepts no new connection',
    { running: [{ host: 'h2', closed: 'etcd-2 is closed.', cause: 'It has too many files.', warnings: '' }] },
    [['', /^etcd-2 is closed\. It has too many files\.$/]],
  ],

  // The quorum.
  [
    'most hosts have new addresses',
    {
      ...leaderless,
      readdressed: ['2', '3'].map((at) => ({
        host: `h${at}`,
        former: `10.0.0.${at}`,
        address: `10.1.0.${at}`,
      })),
    },
    [['etcd-readdress', /still call h2 at 10\.0\.0\.2 .* -i addresses=h2=10\.1\.0\.2,h3=10\.1\.0\.3$/]],
  ],
  [
    'the quorum is lost, and the hosts with it',
    { ...leaderless, host: { h2: silent, h3: silent } },
    [
      [
        'etcd-recover',
        /^The quorum of demo is lost \(2 of 3 voters are needed\).* etcd-recover shows what is left/,
      ],
    ],
  ],
  [
    'the quorum is lost because etcd was stopped: to be started again, nothing else',
    { ...leaderless, host: { h2: { service: 'stopped' }, h3: { service: 'stopped' } } },
    [
      [
        'etcd-recover',
        /does not run on h2, h3, where its data is in place: etcd-recover starts it there, and nothing is lost/,
      ],
      ['', /^etcd-2 is down: etcd is stopped on h2/],
      ['', /^etcd-3 is down: etcd is stopped on h3/],
    ],
  ],
  [
    'the certificates of most members have expired: that is the cause, and nothing is to be restored',
    { ...leaderless, host: { h1: ending(-1), h2: ending(-1), h3: ending(200) } },
    [
      [
        'etcd-renew-certificates',
        /^The quorum of demo is lost .* The certificates of h1, h2 have expired.* nothing has to be restored/,
      ],
    ],
  ],
  [
    'etcd runs on all, and they do not reach each other',
    { ...leaderless, closed: all('h1') },
    [
      [
        'etcd-recover',
        /etcd runs on h1, h2, h3, which would be enough\. .* check first whether they reach each other/,
      ],
      ['', /^h2, h3, h4 do not reach the peer port of h1, which is open on h1 itself/],
    ],
  ],
  [
    'nothing at all answers: the worker may be the one that is cut off',
    {
      member: { 'etcd-1': down, 'etcd-2': down, 'etcd-3': down },
      host: { h1: silent, h2: silent, h3: silent, h4: silent },
    },
    [
      [
        'etcd-recover',
        /^Neither a member of demo nor any of their hosts answers\. Check the network .* of the worker first/,
      ],
      ['', /^h4, a spare, does not answer over SSH/],
    ],
  ],

  // Members.
  [
    'a member is dead with its host',
    { member: { 'etcd-2': down }, host: { h2: silent }, closed: all('h2') },
    [
      [
        'etcd-replace-member',
        /^etcd-2 does not answer, and h2 does not answer over SSH.* you are sure that it stays dead, .*\. Command: quorate run etcd-replace-member -c demo -i member=etcd-2 -i to=h4 -i acknowledgeUnreachable=h2$/,
      ],
      ['', /^Until then no other member may fail: 2 of 3/],
    ],
  ],
  [
    'without a spare it is removed',
    { spares: 0, member: { 'etcd-2': down }, host: { h2: silent }, closed: all('h2') },
    [
      [
        'etcd-remove-member',
        /stays dead, remove the member .* without a spare .* -i acknowledgeUnreachable=h2$/,
      ],
      ['', /^Until then/],
    ],
  ],
  [
    'five members can lose one and another',
    {
      members: 5,
      spares: 0,
      member: { 'etcd-2': down },
      host: { h2: silent },
      closed: [...all('h2'), 'h5>h2'],
    },
    [['etcd-remove-member', /^etcd-2 does not answer/]],
  ],
  [
    'the worker alone is cut off from a host: what runs there is not to be replaced',
    { member: { 'etcd-2': down }, host: { h2: silent } },
    [
      [
        '',
        /^Neither etcd-2 nor h2 answers the worker, but h1, h3, h4 reach its peer port: .* or the host hangs/,
      ],
    ],
  ],
  [
    'etcd was stopped',
    { member: { 'etcd-2': down }, host: { h2: { service: 'stopped' } } },
    [
      ['etcd-start-members', /^etcd-2 is down: etcd is stopped on h2\. .* -c demo -i members=etcd-2$/],
      ['', /^Until then/],
    ],
  ],
  [
    'etcd was stopped and fenced: not simply to be started',
    { member: { 'etcd-2': down }, host: { h2: { service: 'stopped', fenced: true } } },
    [
      ['etcd-start-members', /A person has fenced it\. Find out why, then .* -i liftFence=true$/],
      ['', /^Until then/],
    ],
  ],
  [
    'etcd dies again and again',
    { member: { 'etcd-2': down }, host: { h2: died('walpb: crc mismatch', 'restarting') } },
    [
      [
        'etcd-replace-member',
        /etcd on h2 keeps crashing\. .* says "walpb: crc mismatch"\. Another start does not help/,
      ],
      ['', /^Until then/],
    ],
  ],
  [
    'only the worker does not reach it: it is not to be replaced',
    { member: { 'etcd-2': unseen } },
    [
      [
        '',
        /^It is unknown whether etcd-2 serves, although etcd runs on h2 and h1, h3, h4 reach its peer port/,
      ],
    ],
  ],
  [
    'it runs, and nobody reaches it',
    { member: { 'etcd-2': down }, closed: [...all('h2'), 'h2>h2'] },
    [
      ['etcd-replace-member', /^etcd-2 does not answer, although etcd runs on h2: it may hang/],
      ['', /^Until then/],
      [
        '',
        /^h1, h3, h4 do not reach the peer port of h2, although its service manager reports that etcd runs/,
      ],
    ],
  ],
  [
    'a member lags behind',
    { member: { 'etcd-3': { healthy: false, why: 'etcd-3 lags 4000 entries behind, more than 100' } } },
    [['', /^etcd-3 lags 4000 entries behind, more than 100\. Check the log of etcd-3 on h3/]],
  ],
  [
    'CORRUPT before anything else',
    {
      etcd: { alarms: ['CORRUPT on etcd-2', 'NOSPACE on etcd-1'], agree: false },
      member: { 'etcd-2': { healthy: false, why: 'An alarm is raised: CORRUPT on etcd-2' } },
    },
    [
      ['etcd-remove-member', /CORRUPT on etcd-2\. Its data cannot be trusted: .* while the database is full/],
      ['etcd-maintenance', /accepts no writes/],
    ],
  ],
  [
    'CORRUPT of a member that is gone',
    { etcd: { alarms: ['CORRUPT on the member with ID beef'] } },
    [['etcd-maintenance', /former member is left: CORRUPT on the member with ID beef\./]],
  ],
  [
    'a member holds other data than most',
    {
      etcd: { agree: false, differing: ['etcd-3'] },
      member: { 'etcd-3': { healthy: false, why: 'etcd-3 holds other data than most members' } },
    },
    [
      [
        'etcd-replace-member',
        /^etcd-3 holds other data than most members\. So replace the member .* Command: quorate run etcd-replace-member -c demo -i member=etcd-3 -i to=h4$/,
      ],
    ],
  ],
  [
    'members hold different data, and nobody can say who is right',
    { etcd: { agree: false, problems: ['Members hold different data, and none of it is held by most.'] } },
    [
      [
        '',
        /^Members hold different data.* find out from the keys which member is right.*overrides the guard "data"/,
      ],
    ],
  ],
  [
    'a host that was left out is back, another is not',
    {
      host: { h4: { leftOut: true, service: 'running' }, h5: { leftOut: true, reachable: false } },
      spares: 2,
    },
    [
      ['etcd-fence-returned', /^h4 is back, .*etcd runs there with the old data\. Fence it/],
      ['', /^h5 still does not answer, and demo continued without it/],
    ],
  ],
  [
    'hashes that could not be compared say nothing',
    { etcd: { agree: false, comparable: false } },
    [['', /as it should be/]],
  ],

  // The membership.
  [
    'a member is where the inventory does not say',
    { member: { 'etcd-1': { peerHost: 'h2' } } },
    [['', /inventory has etcd-1 on h1, and the membership on h2\. .*quorate inventory check/]],
  ],
  [
    'a member is nowhere that the inventory knows',
    { member: { 'etcd-1': { peerHost: '' } } },
    [['', /has a peer URL that matches no host in the inventory/]],
  ],
  [
    'a member that the inventory does not have',
    {
      host: { h3: { member: '' } },
      spares: 0,
      member: { 'etcd-3': { name: 'other', host: '', peerHost: 'h3' } },
    },
    [['etcd-finish-join', /^other is a member of demo on h3, and the inventory does not have it/]],
  ],
  [
    'a member that the membership does not have',
    { member: { 'etcd-3': { ...down, id: '', peerHost: '' } }, host: { h3: { service: 'stopped' } } },
    [['etcd-remove-member', /inventory has etcd-3 on h3, and the membership does not.* -i member=etcd-3$/]],
  ],
  [
    'data of another cluster runs',
    {
      member: { 'etcd-3': { id: '', healthy: false, why: 'etcd-3 runs on h3' } },
      host: { h3: { clusterId: 'c2' } },
    },
    [['', /^On h3 runs a member that does not belong to demo/]],
  ],
  [
    'an added member that never started',
    {
      members: 4,
      spares: 0,
      member: {
        'etcd-4': {
          ...down,
          name: '(not started a4)',
          isLearner: true,
          host: '',
          peerUrls: ['http://h4:2380'],
        },
      },
      host: { h4: died('failed to create WAL: mkdir /var/wal.tmp: permission denied') },
    },
    [
      [
        'etcd-finish-join',
        /added and never started \(a4, for http:..h4:2380\)\. On h4: .* must not be a mount point/,
      ],
    ],
  ],
  [
    'a learner that was left',
    {
      members: 4,
      spares: 0,
      member: { 'etcd-4': { healthy: false, isLearner: true, why: 'etcd-4 is a learner' } },
    },
    [['etcd-finish-join', /^etcd-4 is a learner/]],
  ],

  // Hosts.
  [
    'a host of a member that serves does not answer over SSH',
    { host: { h2: silent } },
    [
      [
        '',
        /^h2 serves \(etcd-2\), but does not answer over SSH, so no runbook can act on it: no answer within 10 s\.$/,
      ],
    ],
  ],
  [
    'one way is closed',
    { closed: ['h2>h1'] },
    [['', /^h2 does not reach the peer port of h1, which h3, h4 reach: check the firewalls and routes/]],
  ],
  [
    'a firewall lets nobody in',
    { closed: all('h1') },
    [['', /^h2, h3, h4 do not reach the peer port of h1, which is open on h1 itself: check its firewall/]],
  ],
  [
    'nothing listens where etcd is stopped: that is no fault of the network',
    {
      member: { 'etcd-2': down },
      host: { h2: { service: 'stopped' } },
      closed: [...all('h2'), 'h2>h2'],
    },
    [
      ['etcd-start-members', /etcd is stopped on h2/],
      ['', /^Until then/],
    ],
  ],
  ['a certificate that expires late', { host: { h1: ending(31) } }, [['', /as it should be/]]],
  [
    'a certificate that expires soon',
    { host: { h1: ending(9) } },
    [
      [
        'etcd-renew-certificates',
        /\/pki\/peer\.crt on h1 in 9 days \(2026-12-01\)\. Replace them with etcd-renew-certificates.* -i certificates=DIRECTORY$/,
      ],
    ],
  ],
  [
    'certificates that expire today and that have expired, the earliest first',
    { host: { h1: ending(0), h2: ending(-3) } },
    [
      [
        'etcd-renew-certificates',
        /on h2 expired on 2026-12-01; \/pki\/peer\.crt on h1 today \(2026-12-01T10:00\)/,
      ],
    ],
  ],
  [
    "the worker's own certificate expires",
    { certificates: ending(5).certificates },
    [['', /^\/pki\/peer\.crt, which the worker uses for demo, expires in 5 days/]],
  ],
  [
    "the worker's own certificate has expired",
    { certificates: ending(-5).certificates },
    [['', /^\/pki\/peer\.crt, which the worker uses for demo, expired on 2026-12-01/]],
  ],
  [
    'a disk that is nearly full',
    { host: { h1: { freeBytes: 100 * MiB } } },
    [
      ['', /^h1 has 100 MiB of 40 GiB free/],
      ['etcd-reconfigure', /may grow by 2 GiB before it reaches its quota/],
    ],
  ],
  [
    'a log whose own disk is nearly full',
    { host: { h1: { logFreeBytes: 100 * MiB, logDiskBytes: 2 * GiB } } },
    [['', /^h1 has 100 MiB of 2 GiB free where etcd-1 keeps its write-ahead log: .* Make room\.$/]],
  ],
  [
    'a log on a small disk of its own with room for more',
    { host: { h1: { logFreeBytes: 900 * MiB, logDiskBytes: 2 * GiB } } },
    [['', /nothing to do/]],
  ],
  [
    'clocks that are apart',
    { host: { h2: { clockOffsetMs: 3200 } } },
    [['', /^The clocks of h1 and h2 are 3\.2 s apart/]],
  ],
  [
    'clocks that cannot be told apart',
    { host: { h2: { clockOffsetMs: 1200, clockWithinMs: 400 } } },
    [['', /as it should be/]],
  ],
  [
    'clocks that are not known',
    { host: { h2: { clockOffsetMs: 0, clockWithinMs: -1 } } },
    [['', /as it should be/]],
  ],

  // Upkeep.
  [
    'full',
    { etcd: { alarms: ['NOSPACE on etcd-1'] }, database: { 'etcd-1': { worth: true } } },
    [['etcd-maintenance', /^demo accepts no writes: its database is full \(NOSPACE on etcd-1\)/]],
  ],
  [
    'holes',
    { database: { 'etcd-2': { sizeBytes: 900 * MiB, inUseBytes: 100 * MiB, worth: true } } },
    [['etcd-maintenance', /etcd-2: 800 MiB of 900 MiB\): etcd-maintenance frees it/]],
  ],
  [
    'a quota that is too small for what is in use',
    { database: { 'etcd-2': { sizeBytes: 1.6 * GiB, inUseBytes: 1.5 * GiB } } },
    [['etcd-reconfigure', /raise quota-backend-bytes to 4 GiB with etcd-reconfigure/]],
  ],
  [
    'mixed versions',
    {
      member: { 'etcd-2': { version: '3.5.35' } },
      host: { h2: { version: '3.5.35' } },
    },
    [['etcd-rolling-upgrade', /3\.6\.16 on etcd-1, etcd-3; 3\.5\.35 on etcd-2\): upgrade all to 3\.6\.16/]],
  ],
  [
    'a downgrade under way',
    { etcd: { downgradeTo: '3.5.0' } },
    [['etcd-downgrade', /^A downgrade to 3\.5\.0 is under way/]],
  ],
  [
    'a version that loses data',
    { members: 1, member: { 'etcd-1': { version: '3.5.1' } }, host: { h1: { version: '3.5.1' } } },
    [
      ['etcd-rolling-upgrade', /^etcd 3\.5\.1 has known faults: .*13766/],
      ['etcd-expand', /one voter/],
    ],
  ],
  [
    'another version installed than the one that runs',
    { host: { h3: { version: '3.6.17' } } },
    [['etcd-rolling-restart', /^etcd-3 runs 3\.6\.16, and 3\.6\.17 is installed on h3/]],
  ],
  ['two voters', { members: 2 }, [['etcd-expand', /^demo has 2 voters/]]],
  ['four voters', { members: 4 }, [['etcd-expand', /etcd-shrink/]]],
])('%s', (_situation, sample, expected) => {
  const advice = advise(sample).all
  expect(advice).toEqual(
    expected.map(([runbook, words]) => ({ runbook, text: expect.stringMatching(words) })),
  )
  for (const { runbook, text } of advice) expect(text).toContain(runbook)
})

const oneDown = (h2: Partial<SurveyedHost>, more: Sample = {}): Sample => ({
  member: { 'etcd-2': down },
  ...more,
  host: { h2, ...more.host },
})
const twoDown = (both: Partial<SurveyedHost>, more: Sample = {}): Sample => ({
  ...leaderless,
  ...more,
  host: { h2: both, h3: both, ...more.host },
})
const obstacle = (kind: string, script = '') => ({
  obstacles: [{ kind, breaks: true, text: 'It is so.', script }],
})
const moving = (way: SurveyedMove['way']): Sample => ({
  ...oneDown({ service: 'stopped', fenced: true, fencedBy: 'run-1' }),
  moves: [
    { member: 'etcd-2', from: 'h2', to: 'h4', way, why: '', putBack: '', leaveOut: false, formerId: '' },
  ],
})
const plane = { controlPlane: { planes: ['h1'], stopped: [] } }
const start = 'etcd-start-members -c demo -i members=etcd-2'
const replace = 'etcd-replace-member -c demo -i member=etcd-2 -i to='
const stopped = { service: 'stopped' } as const
const setAside = {
  ...({ service: 'stopped', fenced: true, fencedAt: '20260101T100000Z' } as const),
  ...({ data: 'none', memberId: '', clusterId: '' } as const),
  copies: [{ path: '/d.quorate-k-20260101T100001Z', memberId: 'a1', clusterId: 'c1' }],
}

/** The state of a cluster, then the kind and the command of the next step. */
test.each<[string, Sample, NextStep['kind'], string, RegExp?]>([
  ['all is well', {}, 'none', ''],
  ['upkeep is not urgent', { members: 2 }, 'none', 'etcd-expand -c demo -i hosts=h3'],
  ['a check has failed', { unknown: ['The disk of h1: no df.'] }, 'none', '', /not everything.*no df/],
  ['a problem without advice', { etcd: { healthy: false, problems: ['It is odd.'] } }, 'person', '', /odd/],

  [
    'a run has fenced it',
    oneDown({ ...stopped, fenced: true, fencedBy: 'r' }),
    'run',
    `${start} -i liftFence=true`,
  ],
  ['a host may hide its data', oneDown(stopped, { host: { h4: silent } }), 'person', start, /h4 may have/],
  ['its data is gone', oneDown({ ...stopped, data: 'none', memberId: '' }), 'run', `${replace}h4`],
  ['its data is unknown, not gone', oneDown({ ...stopped, data: 'unknown', memberId: '' }), 'run', start],
  ['it has the data of another', oneDown({ ...stopped, memberId: 'ff' }), 'run', `${replace}h4`],
  [
    'the spare is not empty',
    oneDown(died('wal: x'), { host: { h4: { data: 'there' } } }),
    'run',
    `${replace}h2`,
  ],
  [
    'the spare is old',
    oneDown(died('wal: x'), { host: { h4: { version: '3.5.1' } } }),
    'run',
    `${replace}h2`,
  ],
  ['an unknown error, once', oneDown(died('odd')), 'run', start],
  ['an unknown error, twice', oneDown(died('odd', 'stopped', 2)), 'person', start, /"odd"\. Correct that/],
  ['a refused setting', oneDown(died('failed to verify flags')), 'person', start],
  [
    'files of root',
    oneDown({ ...died('permission denied'), ...obstacle('permission', 'chown') }),
    'shell',
    'ssh h2 chown',
  ],
  ['they were given back', oneDown(died('permission denied', 'stopped', 2)), 'run', start],
  ['its port is taken', oneDown({ ...died('address already in use'), ...obstacle('port') }), 'person', ''],
  ['its port is free again', oneDown(died('address already in use')), 'run', start],
  [
    'its end has freed one segment',
    oneDown({ ...died('no space left on device'), freeBytes: 62 * MiB }),
    'person',
    '',
    /Make room first/,
  ],
  ['room was made', oneDown(died('no space left on device', 'stopped', 2)), 'run', start],
  [
    'the inventory looks elsewhere',
    oneDown({ ...stopped, data: 'none', ...obstacle('other-data') }),
    'person',
    '',
  ],
  ['it hangs', oneDown({}), 'person', `${replace}h4`],
  [
    'force-new-cluster is left',
    { host: { h1: obstacle('force-new-cluster', 'sed') } },
    'shell',
    'ssh h1 sed',
  ],
  ['a stray', { member: { 'etcd-2': { stray: true, healthy: false, serves: 'no' } } }, 'run', `${replace}h4`],

  ['a move can be taken back', moving('back'), 'run', 'etcd-finish-move -c demo -i member=etcd-2'],
  ['nobody knows where it ran', moving('unknown'), 'person', '', /Do not start etcd by hand/],
  [
    'a learner that does not run',
    { members: 4, member: { 'etcd-4': { ...down, isLearner: true } }, host: { h4: stopped } },
    'run',
    'etcd-finish-join -c demo -i member=a4 -i drop=true',
  ],
  [
    'a stopped control plane',
    { controlPlane: { planes: ['h1'], stopped: ['h1'] } },
    'run',
    'kubernetes-restore -c demo',
  ],

  [
    'all disks are full',
    twoDown({ ...died('no space left on device', 'restarting'), freeBytes: 0, databaseBytes: 2.4 * GiB }),
    'person',
    '',
    /^h2 has 0 B .*database has 2\.4 GiB.*"no space left on device"\. Make room first/,
  ],
  [
    'an unknown size is not named',
    twoDown({ ...stopped, freeBytes: 0 }),
    'person',
    '',
    /keeps its data: etcd dies/,
  ],
  [
    'a repair brings the quorum back',
    twoDown({ ...stopped, ...obstacle('permission', 'chown') }),
    'shell',
    'ssh h2 chown',
  ],
  [
    'room was made for all',
    twoDown(died('no space left on device')),
    'run',
    'etcd-recover -c demo -i way=start',
  ],
  ['two hosts are lost', twoDown(silent), 'run', 'etcd-recover -c demo -i acknowledgeUnreachable=h2,h3'],
  ['a control plane has lost its data', twoDown(died('wal: x'), plane), 'run', 'kubernetes-restore -c demo'],
  [
    'its members are only stopped',
    twoDown(stopped, plane),
    'run',
    'etcd-recover -c demo',
    /kubernetes-restore/,
  ],
  [
    'a restore has set all aside',
    twoDown(setAside, { host: { h1: setAside } }),
    'run',
    'etcd-put-back-data -c demo',
  ],
  [
    'nobody can read the members',
    { ...leaderless, quorum: { lost: 'unknown', why: 'They need a password.', recoverable: false } },
    'person',
    '',
    /^It is unknown whether demo has a quorum\. They need a password\.$/,
  ],
])('next: %s', (_situation, sample, kind, command, text = /./) => {
  const { next } = advise(sample)
  expect([next.kind, next.command.replace('quorate run ', '')]).toEqual([kind, command])
  expect(next.text).toMatch(text)
})

const filled = { etcd: { alarms: ['NOSPACE on etcd-1'] }, database: { 'etcd-1': { inUseBytes: 2 * GiB } } }

test.each<[string, Sample, NextStep['kind'], string]>([
  ['old revisions may fill the database', filled, 'run', 'etcd-maintenance -c demo -i keep=0'],
  ['none are left', { ...filled, isCompacted: true }, 'person', 'etcd-maintenance -c demo -i keep=0'],
  [
    'a newer copy of its data exists',
    oneDown({ ...stopped, ...obstacle('stale-data') }),
    'run',
    `${replace}h4`,
  ],
])('a command that would fail is not advised: %s', (_situation, sample, kind, command) =>
  expect(advise(sample).next).toMatchObject({ kind, command: `quorate run ${command}` }),
)
