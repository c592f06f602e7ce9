import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { allocatePorts } from '../../lab/ports.ts'
import { eventually } from '../support/until.ts'
import { type LabActions, startLabActions } from '../support/lab-actions.ts'
import { campaignTest } from '../support/breadth.ts'

let at: LabActions
beforeAll(async () => {
  at = await startLabActions({})
})
afterAll(() => at?.close())

const fileOf = (host: string) => at.lab.host(host).layout.environment
const status = async (host: string) => (await at.lab.run(host, 'etcd-status')).output

/** Adds a line to a host's configuration and returns a function that removes it. */
function withLine(host: string, line: string): () => void {
  const before = readFileSync(fileOf(host), 'utf8')
  writeFileSync(fileOf(host), `${before}${line}\n`)
  return () => writeFileSync(fileOf(host), before)
}

const healthy = (where: Readonly<Record<string, string>> = {}) =>
  eventually(async () => {
    const seen = await at.act('etcd.inspect', { at: where, hash: false })
    expect(seen).toMatchObject({ healthy: true, problems: [] })
    return seen
  }, 60_000)

test.each([
  [
    'ETCD_FORCE_NEW_CLUSTER=true',
    /force-new-cluster is set in .*etcd\.env on h1.* Remove ETCD_FORCE_NEW_CLUSTER/,
  ],
  ['ETCD_DATA_DIR=/var/lib/elsewhere', /sets data-dir to \/var\/lib\/elsewhere, but etcd is running with/],
  ['ETCD_QUOTA_BACKEND_BYTES=much', /rejects ETCD_QUOTA_BACKEND_BYTES in /],
  ['ETCD_CERT_FILE=/nowhere/server.crt', /server\.crt on h1 \(cert-file\) is missing/],
])('with %s in its file, a member is neither stopped nor restarted', async (line, why) => {
  const before = await status('h1')
  const mend = withLine('h1', line)
  try {
    await expect(at.act('service.restart', { host: 'h1' })).rejects.toThrow(why)
    await expect(at.act('service.stop', { host: 'h1' })).rejects.toThrow(why)
    // This is the undo step for both actions.
    expect(await at.act('service.start', { host: 'h1' })).toMatchObject({ state: 'running' })
    expect(await status('h1')).toBe(before)
  } finally {
    mend()
  }
})

test('a member whose program is gone is not restarted', async () => {
  const program = join(at.inventory().clusters['demo']?.etcd['h2']?.binDir ?? '', 'etcd')
  renameSync(program, `${program}.gone`)
  try {
    await expect(at.act('service.restart', { host: 'h2' })).rejects.toThrow(
      /etcd on h2 is missing or not exec/,
    )
  } finally {
    renameSync(`${program}.gone`, program)
  }
})

test('a stop that announces the cure is made, and the start waits for that cure', async () => {
  withLine('h1', 'ETCD_FORCE_NEW_CLUSTER=true')
  const settings = { 'force-new-cluster': '' }
  await at.act('service.stop', { host: 'h1', settings })
  await expect(at.act('service.start', { host: 'h1' })).rejects.toThrow(/force-new-cluster is set/)
  await at.act('etcd.config.set', { host: 'h1', settings })
  await at.act('service.start', { host: 'h1' })
  expect(await healthy()).toMatchObject({ voters: 3 })
})

campaignTest('a member keeps its second peer URL when it moves', async () => {
  const lease = await allocatePorts(1)
  const [port] = lease.ports
  const url = (host: string) => `http://127.0.0.1:${at.lab.host(host).peerPort}`
  const second = `http://localhost:${port}`
  await at.act('etcd.member.update', { member: 'etcd-1', host: 'h1', peerUrls: [url('h1'), second] })
  expect(await at.act('etcd.member.update', { member: 'etcd-1', host: 'h1' })).toMatchObject({
    peerUrls: [url('h1'), second],
  })
  await at.act('service.stop', { host: 'h1' })
  await at.act('dir.copy', { from: 'h1', to: 'h4', exact: true })
  await at.act('dir.setAside', { host: 'h1' })
  await at.act('dir.activate', { host: 'h4' })
  await at.act('etcd.member.update', { member: 'etcd-1', host: 'h4' })
  await at.act('etcd.config.write', { member: 'etcd-1', from: 'h1', host: 'h4' })
  await at.act('service.start', { host: 'h4' })
  expect((await healthy({ 'etcd-1': 'h4' }))['byName']['etcd-1'].peerUrls).toEqual([url('h4'), second])
  expect(await (await fetch(`http://127.0.0.1:${port}/version`)).text()).toContain('etcdserver')
  lease.release()
})

test('undoing steps that did nothing succeeds', async () => {
  const as = { run: 'idle' }
  await at.act('etcd.config.restore', { host: 'h2' }, as)
  await at.act('service.enable', { host: 'h2' }, as)
  await at.act('service.stop', { host: 'h1' }, as)
  expect(await at.act('etcd.member.withdraw', { id: 'abc' }, as)).toEqual({ removed: false })
  expect(existsSync(fileOf('h2'))).toBe(true)
})
