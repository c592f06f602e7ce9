import { expect, test } from '@jest/globals'
import { harmlessSettings } from './saved-settings.ts'

test('a backup keeps the settings that a new host needs, and nothing that could be a secret', () => {
  const kept = {
    'quota-backend-bytes': '8589934592',
    'key-file': '/pki/server.key',
    'listen-peer-urls': 'https://h1:2380',
  }
  const secrets = {
    'discovery-password': 'x',
    'initial-cluster-token': 'x',
    discovery: 'x',
    'root-secret': 'x',
  }
  expect(harmlessSettings(new Map(Object.entries({ ...kept, ...secrets })))).toEqual(kept)
})
