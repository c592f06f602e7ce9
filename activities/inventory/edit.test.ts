import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from '@jest/globals'
import { readInventoryDirectory } from '../../dsl/inventory/inventory-file.ts'
import { mapValues } from '../../dsl/util/json.ts'
import type { Action } from '../engine/action/action.ts'
import { workerFiles } from '../engine/execute/worker-files.ts'
import { inventoryAddress } from '../etcd/operations/readdress/inventory-address.ts'
import { inventoryAdd, inventoryRemove } from './members.ts'
import { inventoryUpdate } from '../etcd/diagnosis/inventory/update.ts'
import { inventoryMove } from './move.ts'
import { inventoryScheme } from '../etcd/operations/reconfigure/set-scheme.ts'

const files = {
  'defaults.yaml': 'inventory: 1\ndefaults: { etcd: { scheme: https } }\n',
  'hosts.yaml': `inventory: 1
hosts:
  h1: { address: 10.0.0.1, labels: { zone: a }, vars: { address: x }, etcd: { address: 10.1.0.1 } }
  h2: { address: 10.0.0.2, etcd: { scheme: https } }
  h3: { address: 10.0.0.3 }
  h4: { address: 10.0.0.4 }
  h5: { address: 10.0.0.5 }
groups: { all: [h1, h2, h3], old: { hosts: [h1], vars: { members: [h1] } } } # stays
`,
  'prod.yaml': `inventory: 1
clusters:
  demo:
    vars: { members: { m1: h1 }, spares: [h3] }
    members: { m1: h1, m2: h2 }
    spares: [h3]
  other:
    members: { o1: h4 }
    spares: [h5]
`,
}

let directory = ''
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'quorate-parts-'))
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text)
})
afterEach(() => rmSync(directory, { recursive: true }))

const texts = () => mapValues(files, (_, name) => readFileSync(join(directory, name), 'utf8'))

function run(action: Action, input: object) {
  const parts = Object.entries(texts()).map(([name, text]) => ({ file: join(directory, name), text }))
  const read = readInventoryDirectory(directory, parts, { baseDirectory: directory, home: '/' })
  const context = { inventory: read.ok && read.value, run: { key: 'k' }, files: workerFiles }
  return action.prepare({ cluster: 'demo', ...input }).run(context as never)
}

const members = '    members: { m1: h1, m2: h2 }\n    spares: [h3]'

test.each([
  [
    inventoryMove,
    { member: 'm1', host: 'h3' },
    'prod.yaml',
    members,
    '    members: { m1: h3, m2: h2 }\n    spares: [h1]',
  ],
  [
    inventoryAdd,
    { member: 'm3', host: 'h3' },
    'prod.yaml',
    members,
    '    members: { m1: h1, m2: h2, m3: h3 }\n    spares: []',
  ],
  [inventoryRemove, { member: 'm2' }, 'prod.yaml', members, '    members: { m1: h1 }\n    spares: [h3, h2]'],
  [inventoryUpdate, { member: 'm1', name: 'alpha' }, 'prod.yaml', members, members.replace('m1', 'alpha')],
  [
    inventoryUpdate,
    { member: 'm2', etcd: { dataDir: '/ssd/etcd/' } },
    'hosts.yaml',
    '{ scheme',
    '{ dataDir: /ssd/etcd, scheme',
  ],
  [inventoryAddress, { host: 'h1', address: 'db.test' }, 'hosts.yaml', '10.1.0.1', 'db.test'],
] as const)(
  'an edit changes only its words in the right file (%#)',
  async (action, input, name, from, to) => {
    const file = join(directory, name)
    expect(await run(action, input)).toEqual({ file, changed: true, before: `${file}.quorate-k` })
    expect(texts()).toEqual({ ...files, [name]: files[name].replace(from, to) })
    expect(await run(action, input)).toEqual({ file, changed: false, before: '' })
  },
)

test('a file with a comment in Windows-1252 is refused, and keeps its bytes', async () => {
  const file = join(directory, 'prod.yaml')
  const saved = Buffer.from(`# caf\xE9\n${files['prod.yaml']}`, 'latin1')
  writeFileSync(file, saved)
  await expect(run(inventoryMove, { member: 'm1', host: 'h3' })).rejects.toMatchObject({
    name: 'RefusedError',
    message: expect.stringContaining('line 1 has a character that is not valid UTF-8'),
  })
  expect(readFileSync(file)).toEqual(saved)
})

test('a scheme is changed in the files of the cluster and its hosts, against the default in a third', async () => {
  await run(inventoryScheme, { scheme: 'http' })
  expect(texts()).toEqual({
    ...files,
    'hosts.yaml': files['hosts.yaml'].replace('https', 'http'),
    'prod.yaml': files['prod.yaml'].replace('vars', 'etcd: { scheme: http }\n    vars'),
  })
  expect(readdirSync(directory).filter((name) => name.endsWith('.quorate-k'))).toHaveLength(2)
})

test('two runs that change one file at once keep both changes', async () => {
  await Promise.all([
    run(inventoryMove, { member: 'm1', host: 'h3' }),
    run(inventoryMove, { cluster: 'other', member: 'o1', host: 'h5' }),
  ])
  expect(texts()['prod.yaml']).toMatch(/m1: h3[^]*o1: h5/)
})

test('a host that no file has is refused', async () => {
  await expect(run(inventoryAdd, { member: 'm3', host: 'h9' })).rejects.toThrow('has no host "h9"')
  expect(texts()).toEqual(files)
})
