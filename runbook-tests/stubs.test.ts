import { describe, expect, test } from '@jest/globals'
import { catalogue } from '../activities/catalogue.ts'
import { compileRunbook } from '../dsl/compile/compile.ts'
import { checkTests } from './check-tests.ts'
import { readTests } from './read-tests.ts'
import { runTest } from './run-tests.ts'

const change = (word: string) => `uses: host.run.change, with: { host: h1, run: [${word}] }`

const called = {
  'save-it': `runbook: 1
name: save-it
title: Save it
inputs: { copies: { type: integer, max: 3, description: c } }
steps: [{ approve: { message: Save? } }, { id: saved, ${change('save')}, undo: [{ ${change('drop')} }] }]
outputs: { path: '\${{ steps.saved.returned }}' }`,
  'my.wipe': `part: 1
name: my.wipe
description: Wipes.
steps: [{ ${change('wipe')}, noReturn: the data is gone }]`,
}

const runbook = `runbook: 1
name: roll-out
title: Roll out
inputs: { copies: { type: integer, default: 2, description: c } }
steps:
  - { id: backup, call: save-it, with: { copies: '\${{ inputs.copies }}' } }
  - id: config
    uses: file.write
    with: { host: h1, path: /etc/zoo.cfg, content: "tickTime=2000\\nbackup=\${{ steps.backup.path }}\\n" }
  - forEach: [a, b]
    id: each
    steps: [{ id: clear, call: my.wipe }]
  - { id: restart, uses: host.run.change, with: { host: h1, run: [systemctl, restart, zk], env: { contains: x } } }
outputs: { path: '\${{ steps.backup.path }}' }`

/** Returns the problems in a test, or else the lines of its unmet expectations. */
async function said(body: string): Promise<string> {
  const library = new Map(
    Object.entries(called).map(([name, text]) => [name, { file: `${name}.yaml`, text }]),
  )
  const program = compileRunbook({ file: 'roll-out.yaml', text: runbook, catalogue, library })
  const file = readTests('roll-out.test.yaml', `tests: [{ name: one, ${body} }]`)
  if (!program.ok || !file.ok || !file.value.tests[0]) throw new Error(JSON.stringify([program, file]))
  const problems = checkTests(file.value, program.value, catalogue)
  if (problems.length > 0) return problems.map(({ message, hint = '' }) => `${message} ${hint}`).join('\n')
  const { misses } = await runTest(file.value, file.value.tests[0], program.value, (_action, given) => given)
  return misses.flatMap(({ lines }) => lines).join('\n')
}

const saved = 'given: { save-it: { path: /b } }'

describe('a test that answers a call', () => {
  test.each([
    `${saved}, expect: { outputs: { path: /b }, never: [host.run.change: { run: [save] }] }`,
    'given: { backup: { path: /b }, my.wipe: {} }, expect: { changes: [save-it: { copies: 2 }, config, clear, my.wipe, restart] }',
    'given: { backup: [{ fails: disk full }, { path: /c }] }, decide: [retry: backup], expect: { outputs: { path: /c } }',
    "given: { backup: { path: /b }, 'each[b]/clear': { refused: busy, code: lock } }, expect: { end: waiting, code: lock, waits: ['each[b]/clear'] }",
    'given: { backup: { path: /b }, config: { fails: no } }, decide: [rollback], expect: { end: rolledBack, steps: { backup: undone } }',
    'given: { backup: { path: /b }, clear: {}, restart: { fails: no } }, expect: { end: waiting, waits: [{ at: restart, withheld: { rollback: no return } }] }',
    `${saved}, inputs: { copies: 4 }, expect: { end: waiting, code: invalid-input, message: at most 3 }`,
    'given: { saved: { returned: /d } }, decide: [approve], expect: { outputs: { path: /d } }',
  ])('passes with %s', async (body) => expect(await said(body)).toBe(''))

  test.each([
    ['given: { save-it: { pth: /b } }, expect: {}', 'Did you mean "path"?'],
    [`${saved}, expect: { includes: [save-it: { copy: 2 }] }`, 'Valid keys are copies.'],
    [`${saved}, expect: { includes: [save-it: { copies: 3 }] }`, 'save-it { copies: 3 } was not called'],
    [`${saved}, expect: { never: [my.wipe] }`, 'add "my.wipe: {}" under "given"'],
    ['given: { save-it: { path: 3 } }, expect: {}', 'must be a string'],
    ['given: { save-it: {} }, expect: {}', 'no such key: path'],
  ])('fails with %s', async (body, why) => expect(await said(body)).toContain(why))
})

describe('a test that expects part of a text', () => {
  const writes = (content: string, key = 'includes') =>
    `${saved}, expect: { ${key}: [file.write: { content: ${content} }] }`

  test.each([
    writes('{ contains: backup=/b }'),
    writes("{ contains: [tickTime, backup], lacks: initLimit, matches: '^backup=/.$' }"),
    writes('{ contains: initLimit }', 'never'),
    `${saved}, expect: { includes: [restart: { run: { matches: ^restart$ }, env: { contains: x } }] }`,
    `${saved}, expect: { includes: [restart: { run: [systemctl, restart, { contains: z }] }] }`,
    `${saved}, expect: { outputs: { path: { contains: b } } }`,
  ])('passes with %s', async (body) => expect(await said(body)).toBe(''))

  test.each([
    [
      writes('{ contains: backup=/c }'),
      'config: with.content does not contain "backup=/c"\n  | tickTime=2000\n  | backup=/b',
    ],
    [writes('{ lacks: tickTime }', 'changes'), 'with.content contains "tickTime"'],
    [writes('{ matches: ^2000 }'), 'does not match /^2000/'],
    [writes('{ contains: tickTime }', 'never'), 'at config was called'],
    [writes('tickTime=2000'), 'was not called'],
    [writes("{ matches: '(' }", 'never'), 'Invalid pattern'],
    [writes('{ contains: a, lack: b }', 'never'), 'Did you mean "lacks"?'],
    [writes("{ contains: '' }"), 'contains'],
    [`${saved}, expect: { never: [restart: { stopOnError: { contains: a } }] }`, 'must be'],
    [`${saved}, expect: { outputs: { path: { contains: c } } }`, 'path does not contain "c"'],
  ])('fails with %s', async (body, why) => expect(await said(body)).toContain(why))
})
