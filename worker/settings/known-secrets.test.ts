import { expect, test } from '@jest/globals'
import { secrets } from '../../activities/common/redact/secrets.ts'
import { readConfiguration } from './configuration.ts'
import { learnSettings } from './known-secrets.ts'

test.each([
  ['with a percent sign in its password', 'postgres://quorate:100%sure-of-it@db/quorate', '100%sure-of-it'],
  ['that is no URL', 'postgres://quorate:another-secret@a:1,b:2/quorate', 'another-secret@a:1,b:2'],
])('the password of a record is a secret, also in an address %s', (_what, audit, secret) => {
  learnSettings({}, readConfiguration({ QUORATE_AUDIT: audit }))
  expect(secrets.text(`cannot connect: ${audit}`)).not.toContain(secret)
})
