import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from '@jest/globals'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { sealAuth, withOpenedCensuses } from './sealed-census.ts'
import type { Backups } from './store.ts'

const directory = mkdtempSync(join(tmpdir(), 'quorate-sealed-'))
afterAll(() => rmSync(directory, { recursive: true }))

test.each([
  { count: 2, isEncrypted: false, hasIdentity: false, isKnown: true },
  { count: 2, isEncrypted: true, hasIdentity: true, isKnown: true },
  { count: 2, isEncrypted: true, hasIdentity: false, isKnown: false },
  { count: 0, isEncrypted: true, hasIdentity: false, isKnown: true },
  { count: 100, isEncrypted: false, hasIdentity: false, isKnown: false },
  { count: 100, isEncrypted: true, hasIdentity: true, isKnown: false },
])('the users in a manifest: %j', async ({ count, isEncrypted, hasIdentity, isKnown }) => {
  const [key, identity] = [await generateX25519Identity(), join(directory, 'identity')]
  writeFileSync(identity, `${key}\n`)
  const recipients = isEncrypted ? [await identityToRecipient(key)] : []
  const cluster = {
    name: 'demo',
    backup: { recipients, ...(hasIdentity && { identity }) },
  } as unknown as Cluster
  const users = Array.from({ length: count }, (_, checksum) => ({ name: `user-${checksum}`, checksum }))
  const manifest = await sealAuth(cluster, { isEnabled: true, revision: 7, users })
  expect(JSON.stringify(manifest).includes('user-')).toBe(isKnown && !isEncrypted)
  const { backups } = await withOpenedCensuses(cluster, { backups: [{ manifest }] } as unknown as Backups)
  expect(backups[0]?.manifest.auth).toEqual({ isEnabled: true, revision: 7, ...(isKnown && { users }) })
})
