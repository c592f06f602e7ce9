import { expect, test } from '@jest/globals'
import { withScriptLines } from './script-lines.ts'

const below = "'(the text below)'"

test.each([
  ['host.run.change', ['sudo', 'sh', '-c', 'a\nb\n'], `sudo sh -c ${below}`, ['a', 'b']],
  ['host.run.change', ['sh', '-c', 'a\nb', 'name'], `sh -c ${below} name`, ['a', 'b']],
  ['my.action', ['python3', '-c', 'a\nb', 'x'], `python3 -c ${below} x`, ['a', 'b']],
  ['my.action', ['sh', '-c', 'a b'], "sh -c 'a b'", []],
  ['service.stop', ['sh', '-c', 'a\nb', 'stop'], 'stop (script, 2 lines)', []],
])('%s runs %j', (action, argv, command, lines) => {
  expect(withScriptLines(argv, { action })).toEqual({ command, lines })
})

test("a user's command has its variables before it, and a secret as its reference", () => {
  const input = { env: { NODE: 'a b' }, secrets: { TOKEN: 'env:CLOUD' } }
  const { command } = withScriptLines(['drain'], { action: 'host.run.change', with: input })
  expect(command).toBe("NODE='a b' TOKEN=env:CLOUD drain")
})
