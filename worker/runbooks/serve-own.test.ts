import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from '@jest/globals'
import { compileRunbook } from '../../dsl/compile/compile.ts'
import { pinnedVersion } from '../../dsl/program/pinned-version.ts'
import { actionOrRefusal } from '../steps/outdated.ts'
import { serveOwn } from './serve-own.ts'

let directory = ''
beforeEach(() => void (directory = mkdtempSync(join(tmpdir(), 'quorate-own-'))))
afterEach(() => rmSync(directory, { recursive: true }))

const save = (name: string, text: string) => writeFileSync(join(directory, name), text)
const flag = '{ type: boolean, description: d }'
const action = `action: 1\nname: my.look\ntitle: t\ndescription: d\neffect: read\non: worker\nrun: [first]
inputs: { host: { description: d } }\noutputs: { healthy: ${flag}, spare: ${flag}, why: { description: d } }\n`
const kind = 'kind: 1\nname: my\ntitle: My\nmember: my.look\nspare: my.look\n'

test('actions and kinds follow their files, and each problem is said once', () => {
  const said: string[] = []
  const current = serveOwn([directory], new Map(), (line) => said.push(line))
  expect([current().actions.size, current().kinds.size]).toEqual([0, 0])
  save('look.yaml', action)
  save('kind.yaml', kind)
  const first = current()
  expect(first.kinds.get('my')?.().rule).toBe('majority')
  save('runbook.yaml', 'runbook: 1')
  expect(current()).toBe(first)

  symlinkSync('nowhere', join(directory, 'dangling.yaml'))
  save('other.yaml', action.replace('my.look', 'my.other').replace('read', 'raed'))
  expect([...current().actions.keys()]).toEqual(['my.look'])
  save('kind.yaml', `${kind}rule: { atLeast: 2 }\n`)
  expect(current().kinds.get('my')?.().rule).toEqual({ atLeast: 2 })
  expect(said).toEqual([expect.stringContaining('dangling.yaml'), expect.stringContaining('other.yaml:5')])

  rmSync(join(directory, 'look.yaml'))
  expect(current().actions.size).toBe(0)
  expect(current().kinds.get('my')).toThrow(/kind\.yaml or one of its actions has errors/)
})

const program = action.replace('first', 'second')
const approval = '{ approve: { message: Go? } }, '

test.each<[string, string | undefined, object, string, RegExp | undefined]>([
  ['its program', program, {}, '', undefined],
  ['its program, before an approval', program, {}, approval, /has an edited one/],
  ['its program, under a policy', program, { policy: {} }, '', /has an edited one/],
  ['its program, after a plan', program, { plan: {} }, '', /has an edited one/],
  ['its texts', `# new\n${action.replaceAll(': d', ': e')}`, { policy: {} }, approval, undefined],
  ['its effect', action.replace('read', 'change'), {}, '', /has another effect, input or output/],
  ['an output', action.replace('why:', 'how:'), {}, '', /has another effect, input or output/],
  ['a mistake', action.replace('read', 'raed'), {}, '', /look\.yaml has errors/],
  ['its removal', undefined, {}, '', /which the worker on .* lacks/],
])('an open run meets an edit of an action: %s', async (_, edited, context, before, refusal) => {
  save('look.yaml', action)
  const current = serveOwn([directory], new Map())
  const text = `runbook: 1\nname: b\ntitle: B\nsteps: [${before}{ uses: my.look, with: { host: h } }]`
  const compiled = compileRunbook({ file: 'b.yaml', text, catalogue: current().actions })
  const pinned = compiled.ok && pinnedVersion({ program: compiled.value, ...context }, 'my.look')
  if (!pinned) throw new Error(JSON.stringify(compiled))
  if (edited === undefined) rmSync(join(directory, 'look.yaml'))
  else save('look.yaml', edited)
  const run = { id: 'r', key: 'k', runbook: 'b', hash: 'h' }
  const request = { run, step: 's', with: { host: 'h' }, undo: false, pinned }
  const inventory = async () => ({ file: '', hosts: {}, clusters: {} })
  const found = await actionOrRefusal('my.look', current().actions, request, { inventory }, 1)
  if (refusal) expect(() => found.prepare(request.with)).toThrow(refusal)
  else expect(found).toBe(current().actions.get('my.look'))
})
