import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { packageRoot } from '../../../lab/layout.ts'
import { runCommand } from '../../../lab/programs/run-command.ts'

const directory = mkdtempSync(join(tmpdir(), 'quorate-helm-'))
const chart = join(packageRoot(), 'deploy/helm/quorate')
const run = (program: string, ...args: string[]) =>
  runCommand(program, args, { timeoutMs: 500_000, linesInError: 10 })
const helm = (...args: string[]) => run(join(directory, 'helm/bin/helm'), ...args)
const values = [
  'guardsOtherClusters=true',
  'image=quorate:1',
  'settings.TEMPORAL_ADDRESS=temporal:7233',
].flatMap((value) => ['--set', value])

beforeAll(async () => {
  await run(
    'micromamba',
    'create',
    '-qy',
    '-p',
    join(directory, 'helm'),
    '-c',
    'conda-forge',
    'kubernetes-helm=4.2.0',
  )
  await run('python3', '-m', 'venv', join(directory, 'python'))
  await run(join(directory, 'python/bin/pip'), 'install', '-q', 'kubernetes-validate==1.37.0')
})
afterAll(() => rmSync(directory, { recursive: true }))

test('the chart passes the linter, and the schemas of Kubernetes', async () => {
  expect(await helm('lint', '--strict', chart, ...values)).toContain('0 chart(s) failed')
  const rendered = await helm('template', 'ops', chart, ...values, '--set', 'settings.QUORATE_LOG=text')
  expect(rendered.match(/QUORATE_LOG.*/g)).toEqual(['QUORATE_LOG", value: "text" }'])
  const validate = (text: string) => {
    writeFileSync(join(directory, 'all.yaml'), text)
    return run(
      join(directory, 'python/bin/kubernetes-validate'),
      '--strict',
      '-k',
      '1.33',
      join(directory, 'all.yaml'),
    )
  }
  expect(await validate(rendered)).toMatch(/passed for resource deployment\/ops-worker/)
  await expect(validate(rendered.replace('livenessProbe', 'livelinessProbe'))).rejects.toThrow(
    /livelinessProbe/,
  )
})

test('the chart refuses the cluster that it guards', async () => {
  await expect(helm('template', 'ops', chart, ...values.slice(2))).rejects.toThrow(/cannot recover it/)
})
