import { expect, test } from '@jest/globals'
import { parse } from 'yaml'
import { addBackups } from './add-backups.ts'
import { readInventory } from './inventory-file.ts'

function add(text: string) {
  const read = readInventory({ file: 'inventory.yaml', text, baseDirectory: '/', home: '/home/ada' })
  if (!read.ok) throw new Error(JSON.stringify(read.problems))
  return addBackups(text, read.value, ['prod'])
}

const withCluster = (lines: string): string => `inventory: 1
hosts: # ours
  h1: { address: 10.0.0.1 }
  h2: { address: 10.0.0.2 }
  h3: { address: 10.0.0.3, workDir: /srv/q }
  pod: { address: 10.0.0.4, ssh: { transport: none } }
  worker: { address: localhost, ssh: { transport: local }, workDir: /home/ada/work }
clusters:
  prod:
    ${lines.replaceAll('\n', '\n    ')}
`
const on = (host: string, workDir = '/var/lib/quorate') => ({ host, directory: `${workDir}/backups` })
const members = 'members: { a: h1, b: h2 }'

test.each([
  ['two members', members, { first: on('h1'), second: on('h2') }],
  ['a spare first', `${members}\nspares: [h3]`, { first: on('h3', '/srv/q'), second: on('h1') }],
  ['the only host', 'members: { a: h1 }', { first: on('h1') }],
  [
    'the work host of members without a login',
    'members: { a: pod }\nmanaged: { by: other, workHost: worker }',
    { first: on('worker', '/home/ada/work') },
  ],
])('backups go to %s, and stay there', (_name, cluster, places) => {
  const { text, notes } = add(withCluster(cluster))
  expect(text.startsWith(withCluster(cluster))).toBe(true)
  expect(parse(text).clusters.prod.backup).toEqual({ places, continuous: true })
  expect(notes).toEqual([expect.stringContaining('clusters.prod.backup.places')])
  expect(add(text)).toEqual({ text, notes: [] })
})

test.each(['{ host: h3 }', '{ directory: /b }', '{ places: { a: { host: h3 } } }'])(
  'the destination %s is left alone',
  (backup) => {
    const text = withCluster(`${members}\nbackup: ${backup}`)
    expect(add(text)).toEqual({ text, notes: [] })
  },
)

test('other backup settings stay', () => {
  const { text } = add(withCluster(`${members}\nbackup: { keep: 3, continuous: false }`))
  expect(text).toContain('backup: { keep: 3, continuous: false, places: {')
})
