import { expect, test } from '@jest/globals'
import { readPeerHistory, reusesPeerUrl } from './moves-in-log.ts'

const at = (id: number, host: string) => `{"id":${id},"peerURLs":["https://${host}:2380"]`
const kept = (id: string, host: string) =>
  `/0/members/${id}/raftAttributes","Value":"{\\"peerURLs\\":[\\"https://${host}:2380\\"]`
const event = (id: string, host: string) => kept(id, host).replace('Value', 'value')
const moved = [at(26, 'a'), at(26, 'b')]

test.each([
  ['a move alone', moved, '', false],
  ['a new member at the former URL', moved, 'a', true],
  ['a new member elsewhere', moved, 'c', false],
  ['a member that has taken the former URL', [...moved, at(3, 'a')], '', true],
  ['a move that was rolled back', [...moved, at(26, 'a')], 'b', false],
  ['a move after the snapshot', [kept('1a', 'a'), at(26, 'b')], 'a', true],
  ['a move before the snapshot', [kept('1a', 'b'), ...moved], 'a', false],
  [
    'a move in the event history of 3.5',
    [kept('1a', 'b'), event('1a', 'b'), event('1a', 'a'), ...moved],
    'a',
    false,
  ],
  ['a member that was removed before the snapshot', ['/0/removed_members/1a', ...moved], 'a', false],
  ['a replacement in place', [at(26, 'a'), at(3, 'a')], '', false],
])('%s', (_what, lines, coming, reuses) => {
  expect(reusesPeerUrl(readPeerHistory(lines.join('\n')), [`https://${coming}:2380`])).toBe(reuses)
})
