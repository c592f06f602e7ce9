import { expect, test } from '@jest/globals'
import { consequencesOfSettings } from './consequences.ts'

type Settings = Readonly<Record<string, string>>
const MiB = 2 ** 20
const quota = 'quota-backend-bytes'
const found = (changes: Settings, current: readonly (Settings | undefined)[], databaseBytes = 100 * MiB) =>
  consequencesOfSettings({
    changes,
    current: new Map(current.map((one, at) => [`h${at + 1}`, one && new Map(Object.entries(one))])),
    databaseBytes,
  })
const auth = { 'client-cert-auth': 'true', 'trusted-ca-file': '/ca' }

test.each<[Settings, Settings, string | undefined, number?]>([
  [{ [quota]: `${16 * MiB}` }, {}, 'quota-below-size'],
  [{ [quota]: `${105 * MiB}` }, {}, 'quota-near-size'],
  [{ [quota]: `${1024 * MiB}` }, {}, undefined],
  [{ [quota]: '' }, { [quota]: `${8192 * MiB}` }, 'quota-below-size', 3000 * MiB],
  [{ [quota]: '-1' }, {}, undefined, 3000 * MiB],
  [{ [quota]: `${1024 * MiB}` }, {}, 'quota-unchecked', 0],
  [{ 'log-level': 'warn' }, { [quota]: '1', 'election-timeout': '500' }, undefined],
  [{ 'max-request-bytes': `${MiB}` }, {}, 'request-limit-lowered'],
  [{ 'max-request-bytes': '' }, { 'max-request-bytes': `${10 * MiB}` }, 'request-limit-lowered'],
  [{ 'max-request-bytes': `${10 * MiB}` }, {}, undefined],
  [{ 'election-timeout': '600' }, {}, 'election-timeout-short'],
  [{ 'heartbeat-interval': '200' }, {}, 'election-timeout-short'],
  [{ 'heartbeat-interval': '250', 'election-timeout': '2500' }, {}, undefined],
  [{ 'auto-compaction-retention': '0h' }, { 'auto-compaction-retention': '8h' }, 'compaction-off'],
  [{ 'auto-compaction-retention': '' }, { 'auto-compaction-retention': '1000' }, 'compaction-off'],
  [{ 'auto-compaction-retention': '0' }, {}, undefined],
  [{ 'auto-compaction-retention': '1' }, {}, 'compaction-on'],
  [{ 'client-cert-auth': 'false' }, auth, 'client-authentication-off'],
  [{ 'trusted-ca-file': '' }, { 'trusted-ca-file': '/ca' }, 'client-authentication-off'],
  [{ 'peer-client-cert-auth': '' }, { 'peer-client-cert-auth': 'true' }, 'peer-authentication-off'],
  [{ 'client-cert-auth': 'true' }, {}, undefined],
  [{ 'unsafe-no-fsync': 'true' }, {}, 'fsync-off'],
])('%j instead of %j warns of %s, once for all members', (changes, current, code, bytes = 100 * MiB) => {
  const warnings = found(changes, [current, current], bytes).filter(({ kind }) => kind === 'warning')
  expect(warnings.map((one) => one.code)).toEqual(code ? [code] : [])
})

test.each<[Settings, readonly (Settings | undefined)[], string]>([
  [{ [quota]: `${16 * MiB}` }, [{}], `${quota} 2 GiB (default) -> 16 MiB.`],
  [
    { 'log-level': '' },
    [{ 'log-level': 'info' }, { 'log-level': 'warn' }],
    'log-level info on h1 or warn on h2 -> not set.',
  ],
  [{ 'election-timeout': '5000' }, [undefined], 'election-timeout unknown -> 5000 ms.'],
])('%j is shown from old to new', (changes, current, text) => {
  expect(found(changes, current)[0]).toMatchObject({ kind: 'change', text })
})
