import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { build } from 'esbuild'
import { parse } from 'yaml'
import { createBinaryFinder } from '../../lab/programs/binaries.ts'
import { startTemporal, type TemporalServer } from '../../lab/temporal.ts'
import { quorateProcess } from '../support/cli-process.ts'
import { eventually } from '../support/until.ts'
import { type ServerProcess, workerProcess } from '../support/world.ts'
import { type Lab, startProcessLab } from '../../lab/process.ts'

const root = resolve(__dirname, '../..')
const checkout = mkdtempSync(join(tmpdir(), 'quorate-engine-'))
const own = join(checkout, 'own')

const action = (name: string, effect: string, outputs: string, run: string) => `action: 1
name: app.${name}
title: ${name}
description: For a test.
effect: ${effect}
on: worker
inputs: { cluster: { description: A cluster }, host: { description: A host } }
outputs: { ${outputs && `${outputs}: { type: boolean, description: The answer }, why: { description: Why not }`} }
run: |
  ${run}
`

const files = {
  'app.yaml': 'kind: 1\nname: app\ntitle: App\nmember: app.member\nspare: app.spare\n',
  'member.yaml': action('member', 'read', 'healthy', `echo '{"healthy":true,"why":""}'`),
  'spare.yaml': action('spare', 'read', 'spare', `echo '{"spare":true,"why":""}'`),
  'restart.yaml': action('restart', 'disrupt', '', 'echo "$INPUT_HOST" >>restarted'),
  'restart-one.yaml': `runbook: 1
name: restart-one
title: Restart one member
inputs: { cluster: { type: cluster } }
steps:
  - uses: cluster.inspect
  - { uses: app.restart, with: { host: h2 } }
`,
}

let lab: Lab
let temporal: TemporalServer
let worker: ServerProcess
let environment: Record<string, string>
let bundled: readonly string[]

/** Builds the worker with an empty list of plugins. Returns the files that it contains. */
async function buildEngine(): Promise<readonly string[]> {
  const contents = 'export const declarations = [], sections = [], plugins = {}, readers = []'
  const { metafile } = await build({
    absWorkingDir: root,
    entryPoints: ['dist/worker/main.js'],
    outfile: join(checkout, 'dist/service/main.js'),
    ...{ bundle: true, format: 'esm', platform: 'node', packages: 'external', metafile: true },
    plugins: [
      { name: 'none', setup: ({ onLoad }) => onLoad({ filter: /\/plugins\.js$/ }, () => ({ contents })) },
    ],
  })
  for (const path of ['node_modules', 'package.json', 'activities', 'dist/workflow-bundle.js'])
    symlinkSync(join(root, path), join(checkout, path))
  return Object.keys(metafile.inputs)
}

beforeAll(async () => {
  for (const directory of [own, join(checkout, 'runbooks')]) mkdirSync(directory)
  for (const [name, text] of Object.entries(files)) writeFileSync(join(own, name), text)
  bundled = await buildEngine()
  const finder = createBinaryFinder()
  lab = await startProcessLab({
    directory: join(checkout, 'lab'),
    programs: await finder.etcd('3.6'),
    members: 1,
    spares: 2,
  })
  const clusters = { demo: { kind: 'app', members: { m1: 'h1', m2: 'h2', m3: 'h3' } } }
  const source = parse(readFileSync(lab.inventory, 'utf8'), (key, value) =>
    key === 'etcd' ? undefined : value,
  )
  writeFileSync(lab.inventory, JSON.stringify({ ...source, clusters }))
  const { path: binary } = await finder.temporal()
  temporal = await startTemporal({ binary, logFile: join(checkout, 'temporal.log') })
  environment = {
    TEMPORAL_ADDRESS: temporal.address,
    QUORATE_INVENTORY: lab.inventory,
    QUORATE_STATE: join(checkout, 'state'),
    QUORATE_ACTIONS: own,
    QUORATE_RUNBOOKS: own,
  }
  worker = workerProcess(environment, checkout, { checkout })
  await worker.start()
})
afterAll(async () => {
  await worker?.stop()
  await temporal?.stop()
  await lab?.stop()
  rmSync(checkout, { recursive: true })
})

async function quorate(...words: readonly string[]) {
  const { code, out, err } = await quorateProcess([...words, '--json'], environment)
  expect({ code, out, err }).toEqual({ code: 0, out, err })
  return JSON.parse(words[0] === 'run' ? out.slice(out.trim().lastIndexOf('\n')) : out)
}

test('a worker without plugins plans, runs and reports a runbook', async () => {
  expect(bundled).toContain('dist/activities/catalogue.js')
  expect(bundled.filter((file) => /\/(etcd|kubernetes)\//.test(file))).toEqual([])
  expect(await quorate('plan', 'restart-one', '-c', 'demo')).toMatchObject({ verdict: { kind: 'ready' } })
  const { id } = await quorate('run', 'restart-one', '-c', 'demo')
  expect(readFileSync(join(own, 'restarted'), 'utf8')).toBe('h2\n')
  await eventually(async () =>
    expect(await quorate('audit', 'report', id)).toMatchObject({ answer: { outcome: 'done' }, guards: [{}] }),
  )
})
