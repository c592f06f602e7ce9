// Measures the CPU time of a short and a long loop: `npm run bench:loops -- [--worker] [--items 1000,10000]`. Each
// item, and each undo, is one HTTP request to this process. After the parallel loop, a step fails and triggers a
// rollback.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import { parseArgs } from 'node:util'
import type { Client } from '@temporalio/client'
import { fetchRun, timeOf } from '../audit/collect/fetch-run.ts'
import { onlyServer, startWorkerProcess } from '../cli/stack/worker-process.ts'
import { openConnection } from '../client/connection.ts'
import { listRuns } from '../client/run.ts'
import { allocatePorts } from '../lab/ports.ts'
import { startProcessLab } from '../lab/process.ts'
import { createBinaryFinder } from '../lab/programs/binaries.ts'
import { startTemporal } from '../lab/temporal.ts'
import { readChildrenCpuMs, readCpuMs, untilIdle } from './usage.ts'
import { command } from './world.ts'

const { values: flags } = parseArgs({
  options: {
    worker: { type: 'boolean' },
    items: { type: 'string', default: '1000,10000' },
    loops: { type: 'string', default: 'parallel,sequential' },
  },
})
const sizes = flags.items.split(',').map(Number)
const loops = flags.loops.split(',')
const rollsBack = (loop: string): boolean => loop !== 'sequential'
const endOf = (loop: string): RegExp => (rollsBack(loop) ? /Rolled back/i : /\bdone\b/i)
const itemsOf = (count: number): string => Array.from({ length: count }, (_, index) => `i${index}`).join(',')

const runbookOf = (loop: string, url: string): string => `runbook: 1
name: ${loop}
title: A long loop
inputs:
  cluster: { type: cluster, description: The cluster }
  items: { type: list, description: The items }
cluster: \${{ inputs.cluster }}
steps:
  - id: all
    forEach: inputs.items
    as: item
    maxParallel: ${loop === 'parallel' ? 20 : 1}
    steps:
      - id: do
        uses: http.request.change
        with: { url: '${url}/do', body: '\${{ item }}' }
        undo:
          - uses: http.request.change
            with: { url: '${url}/undo', body: '\${{ item }}' }
  - uses: http.request.change
    with: { url: '${url}/${rollsBack(loop) ? 'refuse' : 'end'}' }
    onFailure: rollback
    id: last
`

const directory = mkdtempSync(join(process.env['QUORATE_BENCH'] ?? tmpdir(), 'quorate-bench-'))
const runbooks = join(directory, 'runbooks')
const closers: (() => unknown)[] = [() => rmSync(directory, { recursive: true, force: true })]
/** CPU time in milliseconds for each table row, in the order of `sizes`. */
const figures = new Map<string, number[]>()
const note = (line: string, ms: number): void => void figures.set(line, [...(figures.get(line) ?? []), ms])
const requests = new Map<string, number>()

try {
  const url = await serve()
  mkdirSync(runbooks)
  for (const loop of loops) writeFileSync(join(runbooks, `${loop}.yaml`), runbookOf(loop, url))
  for (const loop of loops) for (const size of sizes) await measureTest(loop, size)
  if (flags.worker) await measureWorker()
} finally {
  console.log(`| CPU time | ${sizes.join(' | ')} | ratio |\n|${' --- |'.repeat(sizes.length + 2)}`)
  for (const [line, all] of figures) {
    const ratio = ((all.at(-1) ?? NaN) / (all[0] ?? NaN)).toFixed(1)
    console.log(`| ${line} | ${all.map((ms) => `${(ms / 1000).toFixed(1)} s`).join(' | ')} | ${ratio} |`)
  }
  for (const close of closers.toReversed()) await close()
}

async function serve(): Promise<string> {
  const lease = await allocatePorts(1)
  const server = createServer((request, response) => {
    const { url = '' } = request
    requests.set(url, (requests.get(url) ?? 0) + 1)
    request.resume().on('end', () => response.writeHead(url === '/refuse' ? 409 : 200).end('ok'))
  })
  await once(server.listen(lease.ports[0], '127.0.0.1'), 'listening')
  closers.push(
    () => lease.release(),
    () => server.close().closeAllConnections(),
  )
  return `http://127.0.0.1:${lease.ports[0]}`
}

/** Runs a command and returns its CPU time. Throws unless it prints `expected`. */
async function quorate(args: readonly string[], expected: RegExp, env = process.env): Promise<number> {
  const before = readChildrenCpuMs()
  const child = spawn(process.execPath, [command, ...args], { env, stdio: ['ignore', 'pipe', 'inherit'] })
  let output = ''
  child.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()))
  await once(child, 'close')
  if (!expected.test(output))
    throw new Error(`quorate ${args[0]} exited with unexpected output:\n${output.slice(-2000)}`)
  const misses = output.split('No worker is responding').length - 1
  if (misses > 0) {
    console.error(`quorate ${args[0]} reported ${misses} times that no worker was responding.`)
    process.exitCode = 1
  }
  console.error(
    `quorate ${args[0]} printed ${output.split('\n').length} lines and ${output.length} characters.`,
  )
  return readChildrenCpuMs() - before
}

async function measureTest(loop: string, size: number): Promise<void> {
  const file = join(directory, `${loop}.test.yaml`)
  const test = { name: 'it rolls back', given: { last: { refused: 'no' } }, expect: { end: 'rolledBack' } }
  const inputs = { cluster: 'demo', items: itemsOf(size).split(',') }
  writeFileSync(file, JSON.stringify({ runbook: `runbooks/${loop}.yaml`, inputs, tests: [test] }))
  note(`\`quorate test\`, ${loop}`, await quorate(['test', file], /1 passed/))
}

async function measureWorker(): Promise<void> {
  const finder = createBinaryFinder()
  const programs = await finder.etcd('3.6')
  const lab = await startProcessLab({ directory: join(directory, 'lab'), programs, members: 1, spares: 0 })
  closers.push(() => lab.stop())
  const temporal = await startTemporal({
    binary: (await finder.temporal()).path,
    logFile: join(directory, 'temporal.log'),
  })
  closers.push(() => temporal.stop())
  const env = {
    ...onlyServer(process.env, temporal.address),
    QUORATE_HOME: directory,
    QUORATE_RUNBOOKS: runbooks,
    QUORATE_HTTP: '127.0.0.1',
    QUORATE_STATE: join(directory, 'worker'),
  }
  const worker = await startWorkerProcess({
    directory: join(directory, 'worker'),
    address: temporal.address,
    inventory: lab.inventory,
    mark: { lab: `bench-${process.pid}` },
    environment: env,
    say: console.error,
    signal: new AbortController().signal,
  })
  closers.push(() => worker.stop())
  const connection = await openConnection({ environment: env })
  closers.push(() => connection.close())
  const workerPid = Number(readFileSync(join(directory, 'worker', 'worker.pid'), 'utf8'))
  const servers = (): number => readCpuMs(workerPid) + readCpuMs(temporal.pid() ?? 0)
  /** Measures the combined CPU time of the command, worker and server until the run is in the audit log. */
  const measure = async (line: string, args: readonly string[], expected: RegExp): Promise<void> => {
    const before = servers()
    const ms = await quorate(args, expected, env)
    await untilIdle(workerPid)
    note(line, ms + servers() - before)
    console.error(`${line}: ${figures.get(line)?.join(', ')} ms`)
  }
  const given = (loop: string, size: number) => [loop, '--cluster=demo', `--input=items=${itemsOf(size)}`]
  await measure('warming up', ['run', ...given(loops[0] ?? '', 50)], endOf(loops[0] ?? ''))
  figures.delete('warming up')
  for (const size of sizes)
    await measure('`quorate plan`', ['plan', ...given(loops[0] ?? '', size)], /could run/)
  for (const loop of loops)
    for (const size of sizes) {
      requests.clear()
      await measure(`\`quorate run\`, ${loop}`, ['run', ...given(loop, size)], endOf(loop))
      const id = (await listRuns(connection, { limit: 1 }))[0]?.id ?? ''
      if (requests.get('/do') !== size || (requests.get('/undo') ?? 0) !== (rollsBack(loop) ? size : 0))
        throw new Error(`${id} made these requests: ${JSON.stringify([...requests])}`)
      console.error(await describeTasks(connection.client, id))
      note(`audit report, ${loop}`, await quorate(['audit', 'report', id, '--format=md'], endOf(loop), env))
    }
}

/** Describes a run's workflow tasks. The longest task is an upper bound on how long it can have blocked other runs. */
async function describeTasks(client: Client, id: string): Promise<string> {
  const { executions } = await fetchRun(client, id, (await client.workflow.getHandle(id).describe()).runId)
  const longest = executions.map(({ events }) =>
    events.reduce((most, event) => {
      const started = events[Number(event.workflowTaskCompletedEventAttributes?.startedEventId ?? 0) - 1]
      return started ? Math.max(most, timeOf(event) - timeOf(started)) : most
    }, 0),
  )
  const carried = executions.map(
    ({ events }) =>
      events[0]?.workflowExecutionStartedEventAttributes?.input?.payloads?.[1]?.data?.length ?? 0,
  )
  return `${id}: ${executions.length} executions\nlongest task, ms: ${longest.join(' ')}\ncarried bytes: ${carried.join(' ')}`
}
