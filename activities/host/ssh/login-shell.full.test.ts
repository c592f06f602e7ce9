import { execFileSync, spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { type HostsFixture, launchHosts } from '../../../lab/ssh-host/fixture.ts'
import { eventually } from '../../../test/support/until.ts'
import { hasShell, hostileWords } from '../../../test/support/hostile-words.ts'
import { fc } from '../../../test/support/properties.ts'
import { AfterMark } from './after-mark.ts'
import { createHosts, type Hosts } from './hosts.ts'
import { loginCommandLine, shellByAnswer, shellQuestion } from './login-shell.ts'

test.each([
  ['<\n\\\\>', 'posix'],
  ['Welcome!\n<\n\\\\>Goodbye!\n', 'posix'],
  ['<\n\\>', 'other'],
  ['', 'other'],
])('the output %j means a shell of the kind %s', (answer, kind) => {
  expect(shellByAnswer(answer)).toBe(kind)
})

const posix = ['sh', 'dash', 'bash', 'busybox']
const shells = [...posix, 'fish', 'csh', 'tcsh', 'bsd-csh'].filter(hasShell)

describe.each(shells)('%s', (shell) => {
  const kind = posix.includes(shell) ? 'posix' : 'other'
  const outputOf = (line: string) =>
    new AfterMark().rest(execFileSync(shell, ['-c', line], { stdio: 'pipe' })).toString()

  test('is detected by its output', () => {
    const { stdout } = spawnSync(shell, ['-c', shellQuestion], { encoding: 'utf8' })
    expect(shellByAnswer(stdout)).toBe(kind)
  })

  test('passes every argument unchanged', () => {
    fc.assert(
      fc.property(hostileWords, (argv) => {
        const line = loginCommandLine(kind, ['printf', '%s\\0', ...argv])
        expect(outputOf(line).split('\0').slice(0, -1)).toEqual(argv)
      }),
      { numRuns: 15 },
    )
  })

  test('runs a long script', () => {
    const script = `${"x='a!b'\n".repeat(1000)}printf %s "$x"`
    const line = loginCommandLine(kind, ['sh', '-c', script])
    expect(outputOf(line)).toBe('a!b')
  })
})

// `npm run test:full` installs one of them with CI=true.
const others = shells.filter((shell) => !posix.includes(shell))
const onHosts =
  others.length > 0 || process.env['CI'] === 'true' ? describe.each(others) : describe.skip.each(['another'])
onHosts('a host whose login shell is %s', (shell) => {
  let lab: HostsFixture
  let hosts: Hosts
  beforeAll(async () => {
    const path = execFileSync('sh', ['-c', 'command -v "$1"', 'sh', shell], { encoding: 'utf8' }).trim()
    lab = await launchHosts(['a'], { shell: path })
    hosts = createHosts(lab.inventory)
  })
  afterAll(async () => {
    await hosts?.close()
    await lab?.stop()
  })

  test('runs commands and jobs', async () => {
    const argv = ['sh', '-c', 'cat; echo "$1" >&2; exit 7', 'sh', "it's\n100 % \\ !"]
    const ran = await hosts.host('a').exec({ argv, stdin: 'in\n' })
    expect(ran).toMatchObject({ code: 7, stdout: 'in\n', stderr: "it's\n100 % \\ !\n" })
    const job = await hosts.host('a').job('once', { argv: ['sh', '-c', 'cat; echo done'], stdin: 'in\n' })
    expect(job).toMatchObject({ code: 0, stdout: 'in\ndone\n' })
  })

  test('kills a command after its timeout', async () => {
    const argv = ['sh', '-c', 'trap "" HUP TERM; echo $$ >alive; exec sleep 60']
    await expect(hosts.host('a').exec({ argv, timeoutMs: 1000 })).rejects.toThrow('did not finish within 1 s')
    const pid = readFileSync(join(lab.home('a'), 'alive'), 'utf8').trim()
    await eventually(async () => {
      const { stdout } = spawnSync('ps', ['-o', 'stat=', '-p', pid], { encoding: 'utf8' })
      expect(stdout.trim()).toMatch(/^(Z.*)?$/)
    })
  })
})
