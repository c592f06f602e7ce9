import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from '@jest/globals'
import { loadOwn } from './own-actions.ts'
import { serveOwn } from './serve-own.ts'

const directory = mkdtempSync(join(tmpdir(), 'quorate-own-'))
afterAll(() => rmSync(directory, { recursive: true }))

const [actionFile, kindFile] = [join(directory, 'look.yaml'), join(directory, 'kind.yaml')]
const flag = '{ type: boolean, description: d }'
const action = `action: 1\nname: my.look\ntitle: t\ndescription: d\neffect: read\non: worker\nrun: [first]
inputs: { host: { description: d } }\noutputs: { healthy: ${flag}, spare: ${flag}, why: { description: d } }\n`
const kind = 'kind: 1\nname: my\ntitle: My\nmember: my.look\nspare: my.look\n'

async function start() {
  writeFileSync(actionFile, action)
  writeFileSync(kindFile, kind)
  return serveOwn(await loadOwn([directory], new Map()), new Map())
}

test('an edited program and an edited rule apply at once', async () => {
  const { actions, kinds } = await start()
  const program = ({ shown }: { shown: string[] }) => Promise.reject(new Error(shown.join()))
  const run = () =>
    actions
      .get('my.look')
      ?.prepare({ host: 'h' })
      .run({ program, inventory: { hosts: {}, clusters: {} }, run: {} } as never)
  await expect(run()).rejects.toThrow('first')
  writeFileSync(actionFile, action.replace('first', 'second'))
  writeFileSync(kindFile, `${kind}rule: { atLeast: 2 }\n`)
  await expect(run()).rejects.toThrow('second')
  expect(kinds.get('my')?.().rule).toEqual({ atLeast: 2 })
})

test.each<[string | undefined, RegExp]>([
  [action.replace('effect: read', 'effect: change'), /my.look is declared differently .* Restart the worker/],
  [action.replace('effect: read', 'effect: raed'), /my.look was edited and now has errors.*look.yaml:5/s],
  [undefined, /my.look cannot be read/],
])('an action that needs more than its program is refused: %#', async (text, message) => {
  const { actions, refuseOutdated } = await start()
  if (text === undefined) rmSync(actionFile)
  else writeFileSync(actionFile, text)
  expect(() => refuseOutdated(['service.stop', 'my.look'])).toThrow(message)
  expect(() => actions.get('my.look')?.prepare({ host: 'h' })).toThrow(message)
})
