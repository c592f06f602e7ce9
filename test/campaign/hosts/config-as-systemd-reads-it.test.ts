import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { runDifferences } from '../../../activities/etcd/config/files/as-run.ts'
import {
  type Format,
  settingsFound,
  withSettings,
} from '../../../activities/etcd/config/files/config-file.ts'
import { startedWith } from '../../../activities/etcd/config/files/running-etcd.ts'
import type { HostsLab } from '../../../lab/hosts/handle.ts'
import { startHostsLab } from '../../../lab/hosts/lab.ts'
import { describeOnHosts } from '../../hosts/world.ts'

const program = '/opt/probe/etcd'
const unitFile = '/etc/systemd/system/probe.service'
const variablesFile = '/etc/probe.env'

const plainUnit = `[Service]\nType=oneshot\nEnvironmentFile=${variablesFile}\nExecStart=${program} $DAEMON_ARGS\n`

/**
 * systemd starts a script called `etcd`, which logs its arguments and environment. Quorate must read the same settings
 * from the unit and its files.
 */
describeOnHosts('configuration as systemd reads it', () => {
  let lab: HostsLab
  let root: string
  beforeAll(async () => {
    root = mkdtempSync(join(tmpdir(), 'quorate-systemd-'))
    lab = await startHostsLab({ directory: join(root, 'lab'), members: 1, spares: 0 })
    const script = `#!/bin/sh\nprintf '%s\\0' "$@" >/run/words\nenv -0 >/run/variables\n`
    await lab.run('h1', ['mkdir', '-p', dirname(program)])
    await lab.writeFile('h1', program, script)
    await lab.run('h1', ['chmod', '0755', program])
  })
  afterAll(async () => {
    await lab?.stop()
    rmSync(root, { recursive: true, force: true })
  })

  /** Starts the unit and returns the settings that etcd would get. */
  async function started(format: Format, text: string) {
    await lab.writeFile('h1', unitFile, format === 'unit' ? text : plainUnit)
    await lab.writeFile('h1', variablesFile, format === 'unit' ? '' : text)
    const { code, stderr } = await lab.run('h1', [
      'sh',
      '-c',
      'systemctl daemon-reload && systemctl start probe',
    ])
    if (code !== 0) throw new Error(stderr)
    const noted = async (file: string) => (await lab.readFile('h1', file)).split('\0').filter(Boolean)
    return startedWith(await noted('/run/words'), await noted('/run/variables'))
  }

  const valuesOf = (settings: ReadonlyMap<string, { readonly value: string }>) =>
    Object.fromEntries([...settings].map(([flag, { value }]) => [flag, value]))

  const changes = { name: 'b $x %H "c" \\', 'wal-dir': '/w', 'data-dir': null }

  test.each<[string, Format, string]>([
    [
      'a unit with continued lines',
      'unit',
      `[Unit]\nDescription=x\n[Service]\nType=oneshot\n  Environment = ETCD_METRICS=basic "ETCD_CORS=a b"\nExecStart=-${program} --name a%%b$$c \\\n  # a comment \\\n  --data-dir='/d d' --pre-vote \\\n; another\n  --log-level "in\\x66o"\n`,
    ],
    [
      'a unit with variables of flags',
      'unit',
      `[Service]\nType=oneshot\nEnvironment="DAEMON_ARGS=--name a --data-dir '/d d'" LEVEL=info\nExecStart=${program} $DAEMON_ARGS --log-level=\${LEVEL}\n`,
    ],
    [
      'a unit with lines that reset earlier ones',
      'unit',
      `[Service]\nType=oneshot\nEnvironment=ETCD_METRICS=basic\nEnvironment=\nExecStart=${program} --name x\nExecStart=\nExecStart=${program} --name=a --data-dir=/d\n`,
    ],
    [
      'a unit with a shell',
      'unit',
      `[Service]\nType=oneshot\nEnvironment=NODE=a\nExecStart=/bin/bash -c "GOMAXPROCS=$(nproc) ${program} --name=\\"\${NODE}\\" --data-dir=/d"\n`,
    ],
    [
      'an environment file',
      'environment',
      `# ours \\\nETCD_NAME="a" # first\n ; no\nETCD_DATA_DIR='/d \\d'  \nETCD_METRICS = basic\nexport ETCD_CORS=x\nETCD_LOG_LEVEL=in\\\nfo\nETCD_AUTH_TOKEN="a\\$b\\c"'d' e\nETCD_EMPTY=\n`,
    ],
    [
      'an environment file with flags',
      'environment',
      `DAEMON_ARGS="--name a --data-dir=/d --pre-vote"\r\nETCD_METRICS=basic\r\n`,
    ],
  ])('%s', async (_what, format, text) => {
    for (const each of format === 'unit' ? [text, text.replaceAll('\n', '\r\n')] : [text]) {
      const first = await started(format, each)
      const read = settingsFound(format, each)
      expect(valuesOf(read)).toEqual(valuesOf(first))
      const compared = { host: 'h1', path: unitFile, format: 'other' } as const
      expect(runDifferences({ ...compared, read, running: first })).toEqual([])

      const { 'data-dir': _gone, ...left } = valuesOf(first)
      const second = await started(format, withSettings(format, each, changes))
      expect(valuesOf(second)).toEqual({ ...left, name: changes.name, 'wal-dir': '/w' })
    }
  })
})
