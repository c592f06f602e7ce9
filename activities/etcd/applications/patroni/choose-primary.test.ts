import { expect, test } from '@jest/globals'
import { choosePrimary, positionsText } from './choose-primary.ts'
import { distinctServers } from './hold.ts'
import type { PatroniServer } from './state.ts'

const server = (name: string, more: Partial<PatroniServer> = {}): PatroniServer => ({
  ...{ name, lease: '1', version: '4.1.6', addresses: [], isRunning: true, isPrimary: false },
  ...{ apiUrl: '', databaseUrl: '', isStandbyLeader: false, isPaused: false },
  ...{ timeline: 2, position: 100, hasReplicated: true, priority: 1, ...more },
})

test.each<[string, Partial<PatroniServer>, Partial<PatroniServer> | undefined, string]>([
  ['a running primary', { isPrimary: true }, { position: 101 }, 'running a'],
  ['a running primary whose replica is missing', { isPrimary: true }, undefined, 'missing'],
  [
    'a running primary whose replica is stopped',
    { isPrimary: true },
    { isRunning: false, timeline: 0 },
    'missing',
  ],
  ['a running primary with no known timeline', { isPrimary: true, timeline: 0 }, { timeline: 0 }, 'missing'],
  ['a primary that was superseded', { isPrimary: true }, { timeline: 3 }, 'conflicting'],
  ['two primaries', { isPrimary: true }, { isPrimary: true }, 'conflicting'],
  ['a missing server', {}, undefined, 'missing'],
  ['a stopped server', {}, { isRunning: false }, 'stopped'],
  ['an unknown position', {}, { position: 0 }, 'stopped'],
  ['an unknown timeline', {}, { timeline: 0 }, 'stopped'],
  ['one byte more', { priority: 9 }, { position: 101 }, 'promotable b'],
  ['a later timeline', {}, { timeline: 3 }, 'promotable b'],
  ['more WAL on an earlier timeline', { position: 101 }, { timeline: 3 }, 'conflicting'],
  ['the demoted primary among equals', {}, { hasReplicated: false }, 'promotable b'],
  ['the higher priority among equals', {}, { priority: 2 }, 'promotable b'],
  ['the newest rows on a nofailover server', {}, { position: 101, priority: 0 }, 'conflicting'],
])('%s', (_, a, b, expected) => {
  const servers = [server('a', a), ...(b ? [server('b', b)] : [])]
  for (const choice of [servers, servers.toReversed()].map((some) => choosePrimary(['a', 'b'], some)))
    expect('server' in choice ? `${choice.is} ${choice.server.name}` : choice.is).toBe(expected)
})

test('nobody is chosen if no server is known', () => expect(choosePrimary([], []).is).toBe('missing'))

test('a replication slot stands for its server', () => {
  expect(distinctServers(['PG-1.a', 'pg_1_a', '', '*', 'pg_2'])).toEqual(['PG-1.a', 'pg_2'])
  expect(choosePrimary(['pg_2'], [server('pg-2')]).is).toBe('promotable')
})

test('positions are in the notation of PostgreSQL', () =>
  expect(positionsText([server('a', { position: 2 ** 33 + 255 })])).toContain('2/FF'))
