import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { quorate } from '../test/support/command.ts'
import { commands } from './commands/all.ts'
import { complete } from './complete.ts'
import { widthOf } from './view/terminal.ts'

let directory: string
let environment: NodeJS.ProcessEnv
beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), 'quorate-completion-'))
  const inventory = join(directory, 'inventory.yaml')
  writeFileSync(
    inventory,
    'inventory: 1\ndefaults: { ssh: { user: ops } }\nhosts: { h1: { address: 127.0.0.1 }, h2: { address: 127.0.0.2 } }\nclusters:\n  prod: { members: { etcd-1: h1 }, spares: [h2] }\n',
  )
  symlinkSync(join(__dirname, 'bootstrap.mjs'), join(directory, 'quorate'))
  environment = {
    PATH: `${directory}:${process.env['PATH']}`,
    HOME: directory,
    QUORATE_HOME: directory,
    QUORATE_INVENTORY: inventory,
  }
})
afterAll(() => rmSync(directory, { recursive: true }))

test.each([
  ['ru', ['runbooks', 'run', 'runs']],
  ['audit l', ['list']],
  ['help inventory ', ['discover', 'import', 'check', 'diff', 'forget']],
  ['run etcd-mig', ['etcd-migrate-cluster', 'etcd-migrate-node']],
  ['plan etcd-backup -c ', ['prod']],
  ['run etcd-backup --rea', ['--reason']],
  ['run etcd-migrate-node -c prod --input me', ['member=']],
  ['run etcd-migrate-node -c prod -i to=', ['to=h2', 'to=h1']],
  ['run etcd-recover -i way=s', ['way=start', 'way=survivor', 'way=snapshot']],
  ['completion z', ['zsh']],
  ['audit show ', []],
])('"%s" is completed', async (line, words) => {
  expect(await complete(line.split(' '), commands, environment)).toEqual(words)
})

const line = 'quorate run etcd-migrate-node -c prod -i member=e'
/** Scripts that print each shell's completions for `line`. zsh only completes on a terminal. */
const tries = {
  bash: `source <(quorate completion bash); COMP_LINE='${line}' COMP_POINT=${line.length}; _quorate; echo "member=\${COMPREPLY[*]}"`,
  fish: `quorate completion fish | source; complete -C '${line}'`,
  zsh: `zmodload zsh/zpty; zpty z zsh -f; zpty -w z 'autoload compinit; compinit -u -D; source <(quorate completion zsh); echo RE""ADY'
zpty -r z out '*READY*'; zpty -w -n z $'${line}\\t'; zpty -r z out '*etcd-1*'; zpty -d z; echo "member=\${out##*member=}" | tr -d '\\b'`,
}

for (const [shell, script] of Object.entries(tries)) {
  const here = spawnSync(shell, ['-c', 'true']).status === 0 ? test : test.skip
  here(`${shell} completes with its script`, () => {
    expect(
      spawnSync(shell, ['-c', script], { env: environment, encoding: 'utf8', timeout: 50_000 }).stdout,
    ).toMatch(/member=e?etcd-1\b/)
  })
}

test('the help leads with eight commands, counts the others, and lists them one step away', async () => {
  const namesIn = (text: string) => [...text.matchAll(/^  (\S+(?: \S+)*)  /gm)].map(([, name]) => name)
  const { out } = await quorate(['help'])
  expect(namesIn(out)).toHaveLength(8)
  expect(out).toContain(`${commands.length - 8} more commands`)
  expect(out.split('\n').length).toBeLessThan(24)
  expect(new Set(namesIn((await quorate(['help', 'all'])).out))).toEqual(
    new Set(commands.map(({ name }) => name)),
  )
  for (const words of [[], ['all'], ...commands.map(({ name }) => name.split(' '))])
    expect((await quorate(['help', ...words])).out.split('\n').filter((one) => widthOf(one) > 80)).toEqual([])
})
