import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, realpathSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative, resolve } from 'node:path'
import { describe, expect, test } from '@jest/globals'
import { type ResolvedCommand, UsageError } from './command.ts'
import { normalizeArguments, readCommandLine } from './command-line.ts'
import { commands } from './commands/all.ts'
import { commandHelp } from './commands/help.ts'
import { labDirectory } from './commands/lab/running-lab.ts'
import { readInputs } from './files/read-inputs.ts'
import { quorate } from '../test/support/command.ts'

describe('a command line', () => {
  const rows = [
    {
      why: 'flags and values in any order',
      argv: ['run', '--input', 'a=1', 'etcd-migrate-node', '-c', 'demo', '--input=b=2', '--wait'],
      read: {
        name: 'run',
        positionals: ['etcd-migrate-node'],
        cluster: 'demo',
        input: ['a=1', 'b=2'],
        wait: true,
      },
    },
    {
      why: 'two words are one command',
      argv: ['inventory', 'check', 'demo'],
      read: { name: 'inventory check', positionals: ['demo'] },
    },
    {
      why: 'after -- everything is a value',
      argv: ['lint', '--', '--odd.yaml'],
      read: { name: 'lint', positionals: ['--odd.yaml'] },
    },
    {
      why: 'help needs nothing else',
      argv: ['run', '--help'],
      read: { name: 'run', positionals: [], help: true },
    },
  ]
  test.each(rows)('$why', ({ argv, read }) => {
    const { command, positionals, flags, help } = readCommandLine(argv, commands)
    const seen = {
      name: command.name,
      positionals,
      cluster: flags.text('cluster'),
      input: flags.texts('input'),
      wait: flags.on('wait'),
      help,
    }
    expect(seen).toMatchObject(read)
  })

  const wrong = [
    { why: 'nothing', argv: [], says: /^No command given\./ },
    { why: 'a misspelt command', argv: ['rnu'], says: /Did you mean `quorate run`\?$/ },
    {
      why: 'an unknown command',
      argv: ['frobnicate'],
      says: /Unknown command "frobnicate"\. Run `quorate help` to list commands\.$/,
    },
    { why: 'half a command', argv: ['inventory'], says: /`quorate inventory check`/ },
    {
      why: 'a misspelt flag',
      argv: ['run', 'x', '--clutser', 'demo'],
      says: /Unknown flag --clutser for `quorate run`\. Did you mean --cluster\?$/,
    },
    {
      why: 'an unknown flag',
      argv: ['runs', '--frobnicate'],
      says: /Unknown flag --frobnicate for `quorate runs`\. Run `quorate help runs`/,
    },
    { why: 'an unknown short flag', argv: ['runs', '-z'], says: /Unknown flag -z/ },
    {
      why: 'a flag without its value',
      argv: ['run', 'x', '--cluster'],
      says: /^--cluster requires a value \(CLUSTER\)/,
    },
    { why: 'an empty value', argv: ['run', 'x', '--cluster='], says: /^--cluster requires a value/ },
    {
      why: 'a value where none belongs',
      argv: ['run', 'x', '--wait=yes'],
      says: /^--wait does not take a value/,
    },
    { why: 'the same twice', argv: ['run', 'x', '-c', 'a', '-c', 'b'], says: /^--cluster was given 2 times/ },
    { why: 'too little', argv: ['eval'], says: /^Missing argument\. Usage: `quorate eval EXPRESSION/ },
    {
      why: 'too much',
      argv: ['show', 'a', 'b'],
      says: /^Unexpected argument "b"\. Usage: `quorate show \[RUN\]`/,
    },
    {
      why: 'a flag named like a thing every object has',
      argv: ['runs', '--constructor'],
      says: /Unknown flag --constructor/,
    },
  ]
  test.each(wrong)('is refused with what to write instead: $why', ({ argv, says }) => {
    expect(() => readCommandLine(argv, commands)).toThrow(UsageError)
    expect(() => readCommandLine(argv, commands)).toThrow(says)
  })
})

test.each([
  [[], ['help']],
  [['--help'], ['help']],
  [
    ['-h', 'run'],
    ['help', 'run'],
  ],
  [['--version'], ['version']],
  [
    ['audit', '--help'],
    ['help', 'audit'],
  ],
  [
    ['audit', '--json', '-h'],
    ['help', 'audit', '--json'],
  ],
  [
    ['run', '--help'],
    ['run', '--help'],
  ],
])('%j means %j', (argv, meant) => {
  expect(normalizeArguments(argv, commands)).toEqual(meant)
})

test('help and version are JSON where that is asked for', async () => {
  const help = await quorate(['help', 'inventory', '--json'])
  expect(JSON.parse(help.out)).toEqual(
    ['inventory discover', 'inventory import', 'inventory check', 'inventory diff', 'inventory forget'].map(
      (name) =>
        expect.objectContaining({ name, flags: expect.objectContaining({ json: expect.anything() }) }),
    ),
  )
  const version = await quorate(['version', '--json'])
  expect(JSON.parse(version.out)).toEqual({ version: expect.stringMatching(/^\d+\.\d+\.\d+/) })
})

describe('the commands', () => {
  const wanted =
    'demo up worker lint runbooks actions run runs show watch approve reject retry skip rollback abort pause resume cancel schema'
  test('are all there', () => {
    expect(commands.map(({ name }) => name)).toEqual(
      expect.arrayContaining([...wanted.split(' '), 'inventory check']),
    )
  })

  test.each(commands.map((command): [string, ResolvedCommand] => [command.name, command]))(
    '%s explains itself',
    (_name, command) => {
      const help = commandHelp(command)
      expect(help).toContain('--json')
      help.split('\n').forEach((line) => expect(line.length).toBeLessThanOrEqual(110))
    },
  )
})

describe('inputs', () => {
  test('keep everything after the first equals sign', () => {
    expect(readInputs(['a=x=y', 'b='], 'demo')).toEqual({ cluster: 'demo', a: 'x=y', b: '' })
  })
  test('may say the same twice', () => {
    expect(readInputs(['cluster=demo'], 'demo')).toEqual({ cluster: 'demo' })
  })
  test.each([
    [['a'], /Invalid --input value "a": expected NAME=VALUE/],
    [['=a'], /expected NAME=VALUE/],
    [['a=1', 'a=2'], /Conflicting values for the input a: 1 and 2/],
  ])('%j is refused', (texts, says) => {
    expect(() => readInputs(texts, undefined)).toThrow(says)
  })
})

test('a hosts lab is found by every path to its directory', () => {
  const directory = realpathSync(mkdtempSync(join(tmpdir(), 'quorate-lab-')))
  symlinkSync(directory, `${directory}-link`)
  try {
    for (const path of [
      directory,
      `${directory}/`,
      relative(process.cwd(), directory),
      `${directory}-link`,
    ]) {
      const { flags } = readCommandLine(['lab', 'hosts', 'status', '--directory', path], commands)
      expect(labDirectory({ flags, environment: {} })).toBe(directory)
    }
  } finally {
    rmSync(`${directory}-link`)
    rmSync(directory, { recursive: true })
  }
})

test('a time of day is in UTC, whatever the time zone of the machine', () => {
  const module = JSON.stringify(resolve(__dirname, '../dist/cli/flag-values.js'))
  const code = `import { parseTimeFlag } from ${module}
    console.log(['2026-11-22', '2026-11-22T03:00', '2026-11-22 03:00Z'].map((text) => parseTimeFlag('since', text)))`
  const { stdout } = spawnSync(process.execPath, ['--input-type=module', '-e', code], {
    env: { ...process.env, TZ: 'Asia/Tokyo' },
    encoding: 'utf8',
  })
  const three = Date.UTC(2026, 10, 22, 3)
  expect(JSON.parse(stdout)).toEqual([Date.UTC(2026, 10, 22), three, three])
})

describe('a command loads no more than it needs', () => {
  const root = resolve(__dirname, '..')
  const hook = `import { writeSync } from 'node:fs'
    export const load = (url, context, next) => (writeSync(2, url + '\\n'), next(url, context))`
  const asData = (code: string) => `data:text/javascript,${encodeURIComponent(code)}`
  const hooked = asData(`import { register } from 'node:module'; register(${JSON.stringify(asData(hook))})`)

  /** Returns the files that Node loads and the modules in them. */
  function loadedBy(...args: readonly string[]) {
    const { stdout, stderr } = spawnSync(
      process.execPath,
      ['--import', hooked, 'cli/bootstrap.mjs', ...args],
      { cwd: root, encoding: 'utf8' },
    )
    const files = stderr.match(/(?<=^file:\/\/).+/gm) ?? []
    const parts = JSON.parse(readFileSync(resolve(root, 'dist/command-parts.json'), 'utf8'))
    const modules = files.flatMap((file): string[] => parts[relative(root, file)] ?? [])
    const packages = modules.flatMap((path) => /node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(path)?.[1] ?? [])
    return { stdout, files, modules, packages: [...new Set(packages)].toSorted() }
  }

  const forWidths = ['get-east-asian-width', 'string-width']

  test('help: the commands alone', () => {
    const { stdout, files, modules, packages } = loadedBy('--help')
    expect(stdout).toContain('quorate COMMAND')
    expect(packages).toEqual(forWidths)
    expect(modules).toContain('dist/cli/commands/lint.js')
    expect(files.length).toBeLessThan(35)
  })

  test('lint: what reads files, and nothing that acts on hosts', () => {
    const { stdout, files, modules, packages } = loadedBy('lint', 'runbooks/etcd-backup.yaml')
    expect(stdout).toContain('is valid')
    expect(packages).toEqual(['@marcbachmann/cel-js', ...forWidths, 're2js', 'yaml', 'zod'].toSorted())
    expect(files.filter((file) => file.includes('node_modules'))).toEqual([])
    expect([...new Set(modules)].filter((path) => path.startsWith('dist/activities/')).toSorted()).toEqual([
      'dist/activities/common/failure.js',
      'dist/activities/common/package-root.js',
      'dist/activities/common/text-file.js',
    ])
    expect(files.length).toBeLessThan(60)
  })
})
