import { expect, test } from '@jest/globals'
import { whyPatroniIsCutOff } from './patroni-upgrade.ts'

test.each([
  ['3.5.27', '3.0.2', true, 0],
  ['3.5.28', '3.0.2', true, 1],
  ['3.5.28', '3.0.2', false, 0],
  ['3.6.8', '4.1.0', true, 0],
  ['3.6.9', '4.1.0', true, 1],
  ['3.7.0', '', true, 1],
  ['3.6.9', '3.2.9', true, 1],
  ['3.6.9', '3.3.8', true, 1],
  ['3.6.9', '3.3.9', true, 0],
  ['3.6.9', '3.3.10', true, 0],
  ['3.6.9', '4.0.7', true, 1],
  ['3.6.9', '4.0.8', true, 0],
  ['3.6.9', '4.0.10', true, 0],
  ['3.7.0', '4.1.1', true, 0],
  ['3.7.0', '5.0.0', true, 0],
])('etcd %s with Patroni %j, authentication %s', (to, version, usesAuth, problems) =>
  expect(whyPatroniIsCutOff({ to, usesAuth, servers: [{ name: 'a', version }], onV2: [] })).toHaveLength(
    problems,
  ),
)

test.each([
  ['3.5.35', 0],
  ['3.6.0', 1],
])('etcd %s with Patroni on the v2 API', (to, problems) =>
  expect(whyPatroniIsCutOff({ to, usesAuth: false, servers: [], onV2: ['a'] })).toHaveLength(problems),
)
