import { expect, test } from '@jest/globals'
import { sourcesIn } from './sources.ts'

test('the source addresses of routes', () => {
  const routes = [
    String.raw`10.0.0.2 dev eth0 src 10.0.0.101 uid 0 \    cache `,
    String.raw`fd00::2 from :: via fe80::1 dev eth0 proto static src fd00::11 metric 1024 pref medium`,
    String.raw`unreachable fd01::2 dev lo table unspec`,
  ]
  expect(sourcesIn(routes.join('\n'))).toEqual(['10.0.0.101', 'fd00::11'])
})
