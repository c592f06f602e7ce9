import { describe, expect, test } from '@jest/globals'
import { judgeLog } from './exit-cause.ts'
import type { ExitCause, Remedy } from './known-exits.ts'

const json = (level: string, msg: string, error?: string) =>
  JSON.stringify({ level, ts: '2026-01-01T00:00:00Z', caller: 'x.go:1', msg, error, stacktrace: 'main.go' })
const plain = (level: string, text: string) => `2026-01-01 00:00:00.000000 ${level} | ${text}`
const fatal = (error: string) => json('fatal', 'discovery failed', error)
const running = json('info', 'Running: ')
const busy = json('info', 'opened backend db')
const signal = json('info', 'received signal; shutting down')
const timeout = 'etcd.service: start operation timed out. Terminating.'
const crc = fatal('walpb: crc mismatch')
const noSnapshot = "failed to find database snapshot file (snap: snapshot file doesn't exist)"
const judged = (...lines: readonly string[]) => judgeLog(lines.join('\n'))

test.each<[ExitCause, Remedy, ...string[]]>([
  ['damagedLog', 'replace', crc],
  ['damagedLog', 'replace', plain('C', 'etcdmain: walpb: crc mismatch')],
  ['damagedLog', 'replace', json('fatal', 'failed to read WAL, cannot be repaired', 'unexpected EOF')],
  ['damagedLog', 'replace', 'panic: cannot use none as id'],
  ['damagedLog', 'replace', `@400000006950a1b21c2d3e4f ${crc}`],
  ['damagedLog', 'replace', '2026-01-01T00:00:00Z\tfatal\tx.go:1\tdiscovery failed\t{"error": "wal: crc"}'],
  ['damagedDatabase', 'replace', json('panic', 'failed to open database', 'invalid database')],
  ['damagedDatabase', 'replace', 'fatal error: fault', '[signal SIGBUS]', 'go.etcd.io/bbolt.(*Tx).page(0x1)'],
  ['damagedDatabase', 'replace', 'panic: freepages: failed to get all reachable pages'],
  [
    'missingSnapshot',
    'replace',
    json('panic', 'failed to recover v3 backend from snapshot', noSnapshot),
    json('info', 'closing etcd server'),
    'panic: runtime error: invalid memory address or nil pointer dereference',
  ],
  [
    'staleData',
    'replace',
    json('panic', 'tocommit(9) is out of range [lastIndex(0)]. Was the raft log lost?'),
  ],
  [
    'removed',
    'replace',
    json('warn', 'server error', 'the member has been permanently removed from the cluster'),
    json('info', 'stopped HTTP pipelining with remote peer'),
  ],
  ['alreadyBootstrapped', 'replace', fatal('member 8e9e05c52164694d has already been bootstrapped')],
  ['unmatchedMembership', 'replace', fatal('error validating peerURLs {}: member count is unequal')],
  ['noPeers', 'unknown', fatal('cannot fetch cluster info from peer urls: could not retrieve')],
  ['noSpace', 'room', json('fatal', 'failed to open WAL', 'write 0.tmp: no space left on device')],
  ['readOnly', 'repair', fatal('cannot access data directory: open /d/.touch: read-only file system')],
  ['diskError', 'repair', json('fatal', 'failed to commit tx', 'input/output error')],
  ['permissionDenied', 'repair', json('panic', 'failed to open database', 'open db: permission denied')],
  ['permissionDenied', 'repair', plain('C', 'etcdmain: error listing data dir: /d')],
  ['addressInUse', 'repair', fatal('listen tcp 127.0.0.1:2380: bind: address already in use')],
  ['addressMissing', 'repair', fatal('listen tcp 192.0.2.1:2380: bind: cannot assign requested address')],
  ['badCertificate', 'repair', json('fatal', 'listener failed', 'open /a.crt: no such file or directory')],
  ['badSetting', 'repair', json('warn', 'failed to verify flags', '--election-timeout[1ms] is too short')],
  ['badSetting', 'repair', 'flag provided but not defined: -x', 'Usage:'],
  ['wrongVersion', 'repair', fatal('version "3.7.0" is not supported')],
  ['wrongVersion', 'repair', json('fatal', 'invalid downgrade; server version is lower than determined')],
  ['noProgram', 'repair', 'etcd.service: Main process exited, code=exited, status=203/EXEC'],
  ['killed', 'start', 'etcd.service: Main process exited, code=killed, status=9/KILL'],
  [
    'outOfMemory',
    'start',
    'etcd.service: Main process exited, code=killed, status=9/KILL',
    "etcd.service: Failed with result 'oom-kill'.",
  ],
  ['outOfMemory', 'start', 'quorate: the container ended with ExitCode=137, OOMKilled=true'],
  ['panic', 'unknown', 'panic: runtime error: index out of range'],
  ['fatal', 'unknown', fatal('something new')],
  ['stopped', 'start', signal, json('fatal', 'listener failed', 'mux: server closed')],
  ['notNotified', 'repair', json('info', 'ready to serve client requests'), timeout, signal],
  ['startTimeout', 'start', busy, timeout, "etcd.service: Failed with result 'timeout'."],
  ['stopped', 'start', plain('N', 'pkg/osutil: received terminated signal, shutting down...')],
  ['otherCluster', 'unknown', json('warn', 'request cluster ID mismatch')],
  ['dataLocked', 'repair', json('info', 'db file is flocked by another process, or taking too long')],
  ['noEnd', 'start', json('warn', 'failed to apply request', 'auth: permission denied')],
])('%s (%s): %s', (cause, remedy, ...lines) =>
  expect(judged(running, busy, ...lines)).toMatchObject({ cause, remedy, repeated: false }),
)

describe('only the latest start counts', () => {
  const failed = [running, busy, crc]
  test.each<[string, readonly string[], ExitCause, boolean]>([
    ['a start after a failure', [...failed, running, busy], 'noEnd', false],
    ['a stop after a failure', [...failed, running, signal], 'stopped', false],
    ['a failure after a stop', [running, signal, ...failed], 'damagedLog', false],
    ['a failure after a power cut', [running, busy, ...failed], 'damagedLog', false],
    ['the same failure twice', [...failed, ...failed], 'damagedLog', true],
    ['a crash loop, seen early in a start', [...failed, ...failed, running], 'damagedLog', true],
    ['a start that got further', [...failed, ...failed, running, busy, busy], 'noEnd', false],
    ['without lines of the level info', [crc, json('warn', 'slow disk')], 'noEnd', false],
    [
      'a program that is gone',
      [running, signal, 'Starting etcd.service...', 'etcd.service: Failed to locate executable /bin/etcd'],
      'noProgram',
      false,
    ],
    ['an empty log', [''], 'unknown', false],
  ])('%s', (_what, lines, cause, repeated) => expect(judged(...lines)).toMatchObject({ cause, repeated }))
})

test('the line has the error, and no time, stack or control character', () => {
  expect(judged(crc).text).toBe(
    'etcd exited because its write-ahead log or a snapshot file is corrupted. Its log says "walpb: crc mismatch".',
  )
  expect(judged(`panic: \u001b[2J${'x'.repeat(5000)}`).line).toMatch(/^panic: \[2Jx{289}…$/)
})

test('"Started" after a fatal line belongs to the same start', () => {
  const failed = json('fatal', 'listener failed', 'tls: found a certificate rather than a key')
  const exited = 'etcd.service: Main process exited, code=exited, status=1/FAILURE'
  const log = ['Starting etcd.service - etcd...', running, failed, 'Started etcd.service - etcd.', exited]
  expect(judged(...log).cause).toBe('badCertificate')
})

test("finds a fatal line that the journal has after systemd's", () => {
  const exited = 'etcd.service: Main process exited, code=exited, status=1/FAILURE'
  expect(judged('Starting etcd.service - etcd...', running, busy, exited, crc).cause).toBe('damagedLog')
})

test('finds the fatal line of etcd 3.4 in the journal, which has no levels', () => {
  const start = (words: string) => `Starting etcd.service - etcd...
${words}
etcd.service: Main process exited, code=exited, status=1/FAILURE
etcd.service: Failed with result 'exit-code'.
Failed to start etcd.service - etcd.
`
  const line = 'member 7ed97147122725ad has already been bootstrapped'
  expect(judgeLog(start(`etcd Version: 3.4.23\nname = etcd-2\n${line}`).repeat(2))).toMatchObject({
    line,
    remedy: 'replace',
    repeated: true,
  })
  expect(judgeLog(start('{"level":"info","msg":"closed"}')).line).toMatch(/Main process exited/)
})

test.each([
  [crc, '2026-01-01T00:00:00.000Z'],
  [signal, '2026-01-01T00:00:00.000Z'],
  ['2026-01-01T01:00:00.123456+0100\tfatal\tx.go:1\tdiscovery failed', '2026-01-01T00:00:00.123Z'],
  [plain('C', 'etcdmain: walpb: crc mismatch'), ''],
  ['panic: cannot use none as id', ''],
  [busy, ''],
])('the time of the cause in %s is "%s"', (line, at) => expect(judged(running, line).at).toBe(at))
