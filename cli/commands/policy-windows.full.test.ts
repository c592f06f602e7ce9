import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { afterAll, expect, test } from '@jest/globals'
import { quorate } from '../../test/support/command.ts'

const directory = mkdtempSync(join(tmpdir(), 'quorate-windows-'))
afterAll(() => rmSync(directory, { recursive: true }))

const inventory = `inventory: 1
hosts: { h1: { address: 192.0.2.1 } }
clusters: { prod: { members: { etcd-1: h1 } } }`

function policyCommand(policy: string, ...words: readonly string[]) {
  const files = {
    QUORATE_POLICY: join(directory, 'policy.yaml'),
    QUORATE_INVENTORY: join(directory, 'inventory.yaml'),
  }
  writeFileSync(files.QUORATE_POLICY, policy)
  writeFileSync(files.QUORATE_INVENTORY, inventory)
  return quorate(['policy', ...words], { ...files, QUORATE_HOME: directory })
}

const rules = `
windows:
  - { name: nights, open: [22:00-02:00, 01:00-05:00], zone: Europe/Berlin }
  - { name: weekend, open: Sat 02:00-06:00, zone: UTC }
  - { name: lab, clusters: lab, open: 00:00-24:00, zone: UTC }
freezes:
  - { name: past, until: 2027-01-11, zone: UTC }
  - { name: today, until: 2027-01-12, zone: UTC }
  - { name: audit }
  - { name: sale, from: 2027-11-26, zone: America/New_York }`

test('each rule is shown with its next change', async () => {
  const { out } = await policyCommand(rules, 'windows', '--at', '2027-01-12T22:00Z')
  expect(out.split('\n')).toEqual([
    'Warning: In policy rule "lab", "lab" does not match any clusters.',
    'window  nights   open until Wed 2027-01-13 at 05:00 Europe/Berlin',
    'window  weekend  closed until Sat 2027-01-16 at 02:00 UTC',
    'window  lab      always open',
    'freeze  past     over',
    'freeze  today    active until Wed 2027-01-13 at 00:00 UTC',
    'freeze  audit    active until it is removed',
    'freeze  sale     starts on Fri 2027-11-26 at 00:00 America/New_York',
  ])
})

test('the files of the example are valid, and its rules match its cluster', async () => {
  const example = resolve(__dirname, '../../examples/change-process')
  const [QUORATE_POLICY, QUORATE_INVENTORY] = [join(example, 'policy.yaml'), join(example, 'inventory.yaml')]
  expect(await quorate(['lint', example])).toEqual({ code: 0, out: 'All 8 files are valid.' })
  const files = { QUORATE_POLICY, QUORATE_INVENTORY, QUORATE_HOME: directory }
  const { out } = await quorate(['policy', 'windows', '--at', '2027-12-25T02:00Z', '--json'], files)
  expect(JSON.parse(out)).toMatchObject([
    { state: 'open', changes: '2027-12-25T06:00+01:00' },
    { state: 'active', changes: '2028-01-03T08:00+01:00' },
  ])
})

test('a time without a zone is refused', async () => {
  expect(await policyCommand(rules, 'windows', '--at', '2027-01-12 22:00')).toEqual({
    code: 2,
    out: expect.stringContaining('has no time zone'),
  })
})

test('the check of a run says that a freeze holds up its disruptions', async () => {
  const check = ['check', 'ada', 'run', 'etcd-rolling-restart', '--cluster', 'prod', '--json']
  const { out } = await policyCommand('freezes: [{ name: audit }]', ...check)
  expect(JSON.parse(out)).toMatchObject({ allowed: true, closure: { kind: 'freeze', rule: 'audit' } })
})
