import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from '@jest/globals'
import { mapValues } from '../../dsl/util/json.ts'
import { campaignTest } from '../../test/support/breadth.ts'
import { quorate } from '../../test/support/command.ts'
import { loadInventory } from '../../worker/inventory/inventory.ts'
import type { ImportNote } from './notes.ts'
import { readSshArguments } from './ssh-arguments.ts'

/** The samples are what ansible-core 2.19.15 prints for `source.txt`, with the flags in their names. */
const sample = (name: string): string => readFileSync(join(__dirname, 'samples', `${name}.txt`), 'utf8')

const directory = mkdtempSync(join(tmpdir(), 'quorate-import-'))
afterAll(() => rmSync(directory, { recursive: true }))

let count = 0
async function attempt(input: string | Buffer, flags: readonly string[] = [], ending = '.yaml') {
  const [file, path] = [join(directory, `input-${++count}`), join(directory, `out-${count}${ending}`)]
  writeFileSync(file, input)
  return { path, ...(await quorate(['inventory', 'import', file, '--out', path, ...flags])) }
}

async function imported(input: string | Buffer, flags: readonly string[] = [], ending?: string) {
  const { path, code, out } = await attempt(input, ['--json', ...flags], ending)
  if (code !== 0) throw new Error(out)
  const notes = (JSON.parse(out).notes as ImportNote[]).map(({ code, name }) => `${code} ${name}`).toSorted()
  return { ...(await loadInventory(path)), notes }
}

const listing = (hostvars: object, groups: object = {}) =>
  JSON.stringify({ _meta: { hostvars }, all: {}, ...groups })

const common = { ntp: ['ntp1.example.org', 'ntp2.example.org'], port: 80 }
const prod = { ...common, env: 'prod', port: 8000, since: '2024-05-01' }
const db = { ...prod, tuning: { buffers: '4GB', enabled: true, ratio: 0.5 } }
const web = (host: string, port: number) => ({ ...prod, port, url: `http://${host}:${port}` })

test.each(['list', 'list-export', 'list-yaml', 'list-yaml-export'])('imports the sample %s', async (name) => {
  // As YAML, Ansible does not mark the text that is not a template.
  const isYaml = name.includes('yaml')
  const { hosts, groups, notes, file } = await imported(sample(name))
  expect(mapValues(hosts, ({ vars }) => vars)).toEqual({
    ...Object.fromEntries(
      [
        'bastion',
        'controller',
        'odd-name-1',
        '2001-db8-1',
        'bare.example.org',
        'win-1',
        'jump-gate.example.org',
      ].map((host) => [host, common]),
    ),
    'web-1': { ...web('web-1', 8080), tier: 'a', ...(!isYaml && { motd: 'Grüße {{ literal }}' }) },
    'web-2': { ...web('web-2', 8081), tier: 'b' },
    'web-3': web('web-3', 9090),
    'db-1': { ...db, tier: 'a' },
    'db-2': db,
  })
  const identity = join(homedir(), '.ssh/ops')
  expect(hosts).toMatchObject({
    bastion: { address: '192.0.2.1', ssh: { sudo: false, openssh: { port: 2200, user: 'ops', identity } } },
    '2001-db8-1': { address: '2001:db8::1' },
    'web-3': { address: '10.0.1.3', ssh: { sudo: true, via: 'bastion', openssh: { user: 'deploy' } } },
    'db-2': { ssh: { sudo: false, via: 'jump-gate.example.org' } },
    'win-1': { ssh: { without: 'none' } },
    controller: { ssh: { without: 'none' } },
  })
  expect(hosts['jump-gate.example.org']?.ssh.openssh).toEqual({ user: 'jump' })
  expect(mapValues(groups ?? {}, (members) => members.toSorted().join())).toEqual({
    'bastion-group': 'bastion',
    canary: 'web-3',
    db: 'db-1,db-2',
    legacy: 'db-2',
    prod: 'db-1,db-2,web-1,web-2,web-3',
    web: 'web-1,web-2,web-3',
    windows: 'win-1',
    zone_a: 'db-1,web-1',
    zone_b: 'web-1,web-2',
  })
  expect(notes).toEqual([
    ...(isYaml ? [] : ['empty-group empty']),
    'jump-host jump-gate.example.org',
    'no-address templated',
    'no-login ansible_connection',
    'no-sudo ansible_become',
    'password ansible_become_password',
    'password ansible_password',
    ...['2001:db8::1', '_legacy', 'bastion', 'odd name+1'].map((old) => `renamed ${old}`),
    ...['db_password', 'dsn', 'licence', 'replication'].map((secret) => `secret ${secret}`),
    'setting ansible_become_method',
    ...(isYaml ? ['template motd'] : []),
    'too-large big',
    'variable-name http-port',
  ])
  expect(readFileSync(file, 'utf8') + (await attempt(sample(name))).out).not.toMatch(/SECRET|ANSIBLE_VAULT/)
})

test.each(['list', 'list-yaml'])('reads %s as Windows saves it', async (name) => {
  const text = `\uFEFF${sample(name).replaceAll('\n', '\r\n')}`
  const { hosts } = await imported(sample(name))
  for (const encoding of ['utf8', 'utf16le'] as const)
    expect((await imported(Buffer.from(text, encoding))).hosts).toEqual(hosts)
})

test('text stays text', async () => {
  const texts = ['y', '089', '1e3', '0o17', 'a: b, c', 'two\nlines\n', ' #', '\u001b[0m', '', 'null', '${x}']
  const vars = {
    texts,
    ...Object.fromEntries(texts.map((text, at) => [`v${at}`, text])),
    map: { '<<': 1, '1': {} },
  }
  expect((await imported(listing({ '007': vars }))).hosts['007']?.vars).toEqual(vars)
  const yaml =
    'all:\n  children:\n    g:\n      hosts:\n        007:\n          v: [y, 089, 1e3, 0o17, 1.5, -2]\n'
  expect((await imported(yaml)).hosts['007']?.vars).toEqual({ v: ['y', '089', '1e3', '0o17', 1.5, -2] })
})

test('no secret comes in through a reference, and no weaker value replaces one that is left out', async () => {
  const h1 = {
    port: '{{ 1 + 1 }}',
    a: '{{ vault_a }}',
    vault_a: 'x',
    b: 'c{{ own }}',
    own: 'x',
    loop: '{{ loop }}',
  }
  const input = listing(
    {
      h1,
      h3: { port: 1, env: [{ name: 'DB_PASSWORD', value: 'x' }] },
      h2: { key_file: '/k', use_token: true },
    },
    { all: { vars: { port: 1 } } },
  )
  const { hosts, notes } = await imported(input, ['--omit', 'ow*'])
  expect(mapValues(hosts, ({ vars }) => vars)).toEqual({
    h1: undefined,
    h3: { port: 1 },
    h2: { port: 1, key_file: '/k', use_token: true },
  })
  expect(notes).toEqual([
    'secret a',
    'secret b',
    'secret env',
    'secret vault_a',
    'template port',
    'too-large loop',
  ])
})

test('leaves out the usual names of passwords, and keeps the quantities that describe one', async () => {
  const names =
    'redis_requirepass requirepass masterauth rootpw bindpw dbpw snmp_community rocommunity token_ttl'
  const harmless = { token_ttl: '1h', password_min_length: 12, cache_bypass: 'a', community_repo: 'b' }
  const secrets = Object.fromEntries(names.split(' ').map((name) => [name, 'x']))
  const { hosts } = await imported(listing({ h1: { ...secrets, root_pw: 1234 }, h2: harmless }))
  expect(mapValues(hosts, ({ vars }) => vars)).toEqual({ h1: undefined, h2: harmless })
})

test.each([
  '{"all": {}, "_meta": {"hostvars": {"h": {"ratio": 1.0, "v": [-20.0, 1.05, "\\" 2.0"]}}}}',
  `all:\n  hosts:\n    h: { ratio: 1.0, v: [-20.0, 1.05, '" 2.0'] }\n`,
])('a whole decimal keeps its point, with a note (%#)', async (input) => {
  const { hosts, notes } = await imported(input)
  expect(hosts['h']?.vars).toEqual({ ratio: '1.0', v: ['-20.0', 1.05, '" 2.0'] })
  expect(notes).toEqual(['decimal ratio', 'decimal v'])
})

test('notes a lost sudo, and refuses steps on a host without a POSIX shell', async () => {
  const db = { ansible_become: true, ansible_become_user: 'postgres', ansible_shell_type: 'sh' }
  const { hosts, notes } = await imported(listing({ db, win: { ansible_shell_type: 'powershell' } }))
  expect([hosts['db']?.ssh.without, hosts['win']?.ssh.without]).toEqual([undefined, 'none'])
  expect(notes).toEqual([
    'no-login ansible_shell_type',
    'no-sudo ansible_become',
    'setting ansible_become_user',
  ])
})

test.each<[string, object | undefined]>([
  ['-J a,u@[::1]:23 -C', { jumps: [{ address: 'a' }, { address: '::1', user: 'u', port: 23 }], others: [] }],
  ["-o 'proxyjump a' -oForwardAgent=yes -A", { jumps: [{ address: 'a' }], others: ['ForwardAgent', '-A'] }],
  ['-o ProxyJump=none -F c', { jumps: [], config: 'c', others: [] }],
  [
    `-o ProxyCommand='ssh -i "k 1" -p 23 -l u -qW %h:%p a'`,
    { jumps: [{ address: 'a', user: 'u', port: 23, identity: 'k 1' }], others: [] },
  ],
  ['-o ProxyCommand="nc -x proxy %h %p"', undefined],
  ['-o ProxyCommand="ssh -W other:22 a"', undefined],
  ['-o HostName=other', undefined],
  ['-J a:0', undefined],
])('reads the ssh arguments %s', (text, expected) => {
  expect(readSshArguments(text)).toEqual(expected)
})

test.each<[string | Buffer, RegExp]>([
  ['', /it is empty/],
  [sample('list').slice(0, 3000), /JSON is invalid or incomplete/],
  ['{"password": SECRET}', /JSON is invalid/],
  ['all:\n  vars: { a: SECRET', /YAML is invalid in line 2/],
  ['[web]\nweb-1 ansible_password=SECRET\n', /no group "all"/],
  [`[WARNING]: Found a group\n${sample('list')}`, /without 2>&1/],
  ['{"ansible_host": "SECRET"}', /expected groups and hosts/],
  [Buffer.from(sample('list'), 'utf16le'), /neither UTF-8/],
  [listing({}), /no usable hosts/],
  [listing({ h: {} }, { all: { children: ['a'] }, a: { children: ['a'] } }), /nested more than 32/],
])('refuses an input without quoting it (%#)', async (input, message) => {
  const { code, out, path } = await attempt(input)
  expect([code, existsSync(path), out]).toEqual([2, false, expect.stringMatching(message)])
  expect(out).not.toContain('SECRET')
})

test('never overwrites', async () => {
  const path = join(directory, 'mine.yaml')
  writeFileSync(path, 'mine')
  const { code } = await quorate(['inventory', 'import', join(__dirname, 'samples/list.txt'), '--out', path])
  expect([code, readFileSync(path, 'utf8')]).toEqual([2, 'mine'])
})

campaignTest('10,000 hosts need a directory, and a group of all of them becomes a label', async () => {
  const names = Array.from({ length: 10_000 }, (_, at) => `host-${at}.eu-west.example.org`)
  const hostvars = Object.fromEntries(names.map((name, at) => [name, { ...common, id: at }]))
  const input = listing(hostvars, { prod: { hosts: names }, half: { hosts: names.slice(5000) } })
  expect(await attempt(input)).toMatchObject({ code: 2, out: expect.stringContaining('--out inventory') })
  const { hosts, groups, notes } = await imported(input, [], '')
  expect(mapValues(hosts, ({ vars }) => vars)).toEqual(hostvars)
  expect(Object.values(hosts).filter(({ labels }) => labels?.['prod'] === 'true')).toHaveLength(10_000)
  expect([groups, notes]).toEqual([{ half: names.slice(5000) }, ['large-group prod']])
})
