import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import type { EtcdMinor } from '../../lab/programs/binaries.ts'
import { sampled } from '../support/breadth.ts'
import { type LabActions, startLabActions } from '../support/lab-actions.ts'

describe.each<[EtcdMinor]>(sampled([['3.6'], ['3.4'], ['3.5'], ['3.7']]))('a trial with etcd %s', (minor) => {
  let at: LabActions
  beforeAll(async () => {
    at = await startLabActions({ minor, members: 1, spares: 0, environment: { ETCD_LOGGER: 'zap' } })
  })
  afterAll(() => at?.close())

  type Settings = Record<string, string>
  const tried = (settings: Settings) => at.act('etcd.settings.try', { host: 'h1', settings })

  test.each<Settings>([
    {},
    { 'log-level': 'warn' },
    { 'listen-peer-urls': 'https://127.0.0.1:1', 'peer-auto-tls': 'true' },
    { 'heartbeat-interval': '', 'election-timeout': '' },
    { 'heartbeat-interval': '150', 'election-timeout': '' },
  ])('accepts %j and leaves nothing behind', async (settings) => {
    expect(await tried(settings)).toEqual({ started: true })
    expect(readdirSync(join(at.lab.host('h1').layout.workDir, 'throwaway'))).toEqual([])
  })

  test.each<[Settings, RegExp]>([
    [{ 'log-level': 'quiet' }, /does not start/],
    [{ 'heartbeat-interval': '', 'election-timeout': '200' }, /at least as 5 times/],
    [{ 'cert-file': '/nowhere.crt', 'key-file': '/nowhere.key' }, /nowhere/],
    [{ 'peer-cert-file': '/nowhere.crt', 'peer-key-file': '/nowhere.key' }, /nowhere/],
    [{ 'listen-peer-urls': 'https://127.0.0.1:1' }, /KeyFile and CertFile/],
  ])('refuses %j', async (settings, why) => {
    await expect(tried(settings)).rejects.toThrow(why)
  })
})
