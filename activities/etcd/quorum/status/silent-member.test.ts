import { expect, test } from '@jest/globals'
import { parseProbe } from '../../../host/inspect/port-reply.ts'
import { type SilenceFinding, judgeOwnHost, type OwnView } from './silent-member.ts'

const queue = (waiting: number) => [{ address: '10.0.0.1', port: 2379, waiting }]
const listening = { before: queue(0), after: queue(0) }

test.each<[situation: string, view: Partial<OwnView>, state: SilenceFinding['state']]>([
  ['nothing listens, and the database is closed', { runs: 'no' }, 'down'],
  ['nothing listens, and nobody can tell whether the database is open', { runs: 'unknown' }, 'down'],
  [
    'neither the ports nor the database can be tested',
    { runs: 'unknown', replies: ['unknown', 'unknown'] },
    'unread',
  ],
  ['it is frozen', { replies: ['silent', 'silent'], before: queue(3), after: queue(5) }, 'stalled'],
  ['it waits for a quorum', { replies: ['silent', 'answers'], before: queue(0), after: queue(2) }, 'stalled'],
  [
    'it takes no more clients, because it has too many',
    { replies: ['silent', 'answers'], before: queue(0), after: queue(2), fault: { kind: 'full', why: '' } },
    'alive',
  ],
  ['it is frozen with a full queue', { before: queue(4097), after: queue(4097) }, 'stalled'],
  [
    'something takes connections and never replies',
    { ...listening, replies: ['silent', 'answers'] },
    'unread',
  ],
  ['a firewall also blocks its own host', listening, 'unread'],
  ['it runs with other ports', {}, 'unread'],
  [
    'the inventory has the wrong directory and client port',
    { runs: 'no', replies: ['closed', 'answers'] },
    'unread',
  ],
  ['it listens on another address', { elsewhere: { addresses: ['10.0.0.9'], answers: true } }, 'unread'],
  [
    'it listens on an address that is gone',
    { elsewhere: { addresses: ['10.0.0.9'], answers: false } },
    'stalled',
  ],
  ['it replies to its own host', { ...listening, replies: ['answers', 'answers'] }, 'alive'],
])('%s', (_situation, view, state) => {
  const closed: OwnView = { replies: ['closed', 'closed'], before: [], after: [], runs: 'yes' }
  const layout = { address: '10.0.0.1', clientPort: 2379 }
  expect(judgeOwnHost({ member: 'm1', host: 'h1' }, layout, { ...closed, ...view }).state).toBe(state)
})

test('the sockets of /proc are read, and a missing reply is unknown', () => {
  const printed =
    'before 0100000A 094B 0000000A\n1 silent\nafter 000000FD000000000000000001000000 094C 00000000\n'
  const port = { address: '10.0.0.1', port: 2379 }
  expect(parseProbe(printed, [port, port])).toEqual({
    replies: ['unknown', 'silent'],
    before: queue(10),
    after: [{ address: 'fd00::1', port: 2380, waiting: 0 }],
  })
})
