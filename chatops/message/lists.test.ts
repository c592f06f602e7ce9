import { expect, test } from '@jest/globals'
import { parse } from './grammar.ts'
import { type Message, plainText } from './message.ts'
import { type PastRecovery, recoveriesMessage, summaryMessage } from './recoveries-message.ts'
import { runsMessage } from './runs-message.ts'

const recovery: PastRecovery = {
  id: 'etcd-recover-demo-kfwtz',
  beganMs: 0,
  cluster: 'demo',
  kind: 'Quorum lost',
  outcome: 'done',
  trust: 'intact',
  flags: [],
  requester: 'ada (verified)',
  approvers: 'grace (verified)',
  reason: 'two disks died',
  summary: 'demo is serving again.',
  outage: { short: '40 s', long: 'about 40 s' },
  lost: { short: 'none', long: 'nothing' },
}

const listOf = (one: PastRecovery) =>
  recoveriesMessage({ recoveries: [one], hasMore: true, unchecked: '' }, 'demo', 1)

/** Parses the commands for the bot that a message offers. */
const commandsOf = ({ lines }: Message) =>
  lines
    .flatMap(({ spans }) => spans)
    .flatMap((span) =>
      typeof span !== 'string' && span.text.startsWith('@quorate ') ? parse(span.text.slice(9)) : [],
    )
    .map((parsed) => parsed.ok && parsed.command)

test('a list of recoveries offers a summary and its next page', () => {
  expect(plainText(listOf(recovery))).toMatch(/kfwtz 1970.*: Quorum lost, done, outage 40 s, lost none/)
  expect(commandsOf(listOf(recovery))).toEqual([
    { kind: 'summary', run: recovery.id },
    { kind: 'recoveries', cluster: 'demo', page: 2 },
  ])
  expect(plainText(summaryMessage(recovery, undefined))).toMatch(
    /serving again.*about 40 s.*ada.*two disks died.*grace/s,
  )
})

test('an altered recovery is flagged, and none of its claims is shown', () => {
  const altered = { ...recovery, trust: 'altered' } as const
  for (const message of [listOf(altered), summaryMessage(altered, undefined)]) {
    expect(plainText(message)).toContain('kfwtz ALTERED')
    expect(plainText(message)).not.toMatch(/40 s|done|serving|grace/)
  }
})

test('a recovery that could not be verified says so first', () => {
  const unverified = { ...recovery, trust: 'unverified', flags: ['unknown key'] } as const
  expect(plainText(listOf(unverified))).toContain('⚠️ etcd-recover-demo-kfwtz (unknown key)')
  expect(plainText(summaryMessage(unverified, undefined))).toMatch(/^⚠️ This record could not be verified/)
})

test('a list of runs says where the older ones are', () => {
  const runs = [{ id: 'r-kfwtz', runbook: 'r', open: false, startedMs: 0 }]
  expect(commandsOf(runsMessage({ runs, runbook: 'r', cluster: 'demo', page: 2, hasMore: true }))).toEqual([
    { kind: 'runs', of: 'r', cluster: 'demo', page: 3 },
  ])
  const last = { runs: [], runbook: 'r', page: 1, hasMore: false }
  expect(plainText(runsMessage(last))).toMatch(/Temporal drops old runs.*quorate audit list --runbook r$/)
  expect(plainText(runsMessage({ ...last, searched: 5000 }))).toContain('Only the newest 5000 runs')
})
