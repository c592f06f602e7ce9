import { expect, test } from '@jest/globals'
import { catalogue } from '../../activities/catalogue.ts'
import { compileRunbook } from './compile.ts'

const compile = (steps: string) =>
  compileRunbook({
    file: 'own.yaml',
    text: `runbook: 1\nname: own-steps\ntitle: t\ndescription: d\ncluster: demo\ninputs:\n  word: { type: string, description: d }\nsteps:\n${steps}`,
    catalogue,
  })

const listing = (returns: string, use: string) => `
  - id: pods
    uses: host.run.read
    with: { host: h1, run: [list], returns: ${returns} }
  - set: { x: '\${{ ${use} }}' }`

test.each([
  ['text', 'steps.pods.returned.startsWith("a")'],
  ['lines', 'steps.pods.returned[0].size()'],
  ['{ json: [{ name: string, age?: integer }] }', 'steps.pods.returned.map(p, p.name + "x")'],
  ['{ json: any }', 'steps.pods.returned.whatever'],
])('later steps read a result as %s', (returns, use) => {
  expect(compile(listing(returns, use))).toMatchObject({ ok: true })
})

test.each<[name: string, steps: string, problem: object]>([
  [
    'an unknown field of a result',
    listing('{ json: [{ name: string }] }', 'steps.pods.returned[0].nme'),
    { code: 'UNKNOWN_NAME' },
  ],
  [
    'a type that does not exist',
    listing('{ json: text }', '1'),
    { message: expect.stringContaining('"text" is not a valid type') },
  ],
  [
    'an expression in a script, which could run as code',
    "  - { uses: host.run.change, with: { host: h1, run: 'echo ${{ inputs.word }}' } }",
    { message: 'Expressions are not allowed here.', hint: expect.stringContaining('env') },
  ],
  [
    'a gate with a command that changes something',
    '  - { gate: host.run.change, with: { host: h1, run: [reboot] }, until: "true" }',
    { code: 'GATE_EFFECT' },
  ],
])('finds %s', (_name, steps, problem) => {
  expect(compile(steps)).toMatchObject({ ok: false, problems: [problem] })
})

test('an expression in a list stays one argument, so it is allowed', () => {
  const step = "  - { uses: host.run.change, with: { host: h1, run: [echo, '${{ inputs.word }}'] } }"
  expect(compile(step)).toMatchObject({ ok: true })
})
