import { execFileSync } from 'node:child_process'
import { expect, test } from '@jest/globals'
import { hasShell, hostileWords } from '../../../test/support/hostile-words.ts'
import { fc } from '../../../test/support/properties.ts'
import { shellCommand } from './quote.ts'

/** Returns the arguments that a command receives when it is run through a shell. */
function wordsThrough(shell: string, argv: readonly string[]): readonly string[] {
  const line = shellCommand([process.execPath, '-e', printWords, '--', ...argv])
  const words: unknown = JSON.parse(execFileSync(shell, ['-c', line], { encoding: 'utf8' }))
  return Array.isArray(words) ? words.map(String) : []
}
const printWords = 'process.stdout.write(JSON.stringify(process.argv.slice(1)))'

/** Does the same as `wordsThrough`, but faster. A NUL byte ends each word. */
function wordsByPrintf(shell: string, argv: readonly string[]): readonly string[] {
  const line = shellCommand(['printf', '%s\\0', ...argv])
  // With a socket as its input, bash reads ~/.bashrc, which can be slow. Source: bash(1), INVOCATION.
  return execFileSync(shell, ['-c', line], { encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] })
    .split('\0')
    .slice(0, -1)
}

for (const shell of ['sh', 'dash', 'bash', 'busybox'].filter(hasShell)) {
  test(`${shell} passes every argument unchanged`, () => {
    fc.assert(
      fc.property(hostileWords, (argv) => {
        expect(wordsByPrintf(shell, argv)).toEqual(argv)
      }),
      { numRuns: 200 },
    )
  })
}

test('a command named like a keyword or an assignment is still a command', () => {
  expect(wordsThrough('sh', ['if', 'a=b', '', '--', '\n'])).toEqual(['if', 'a=b', '', '--', '\n'])
  expect(() => execFileSync('sh', ['-c', shellCommand(['A=b'])], { stdio: 'pipe' })).toThrow(/not found/)
})

test.each([
  ['no words', [], /at least one word/],
  ['a NUL byte', ['a\0b'], /NUL/],
  ['half a surrogate pair', ['\ud800'], /not valid unicode/i],
])('%s is refused', (_name, argv, message) => {
  expect(() => shellCommand(argv)).toThrow(message)
})
