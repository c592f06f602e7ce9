import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import { parse, stringify } from 'yaml'
import { collect, inOrder } from '../activities/common/in-order.ts'
import { connectTo } from '../cli/connect-to.ts'
import { onlyServer, startWorkerProcess } from '../cli/stack/worker-process.ts'
import { connect } from '../client/index.ts'
import { createSchedule } from '../client/schedule.ts'
import { closeAfter } from '../dsl/util/attempt.ts'
import { allocatePorts } from '../lab/ports.ts'
import { startProcessLab } from '../lab/process.ts'
import { createBinaryFinder } from '../lab/programs/binaries.ts'
import { startTemporal } from '../lab/temporal.ts'
import { attributeNames } from '../worker/monitoring/search-attributes.ts'
import { copyRuns } from './installation-history.ts'
import { askRunbook, openQuestion, performRuns } from './installation-runs.ts'
import { writePolicy } from './policy.ts'

export type Installation = Awaited<ReturnType<typeof startInstallation>>

type Size = Readonly<Record<'clusters' | 'finishedRuns' | 'openRuns' | 'schedules', number>>

const clusterName = (number: number): string => `prod-${String(number).padStart(3, '0')}`

/** Starts a process lab, Temporal and a worker, and performs a few runs. `grow` makes the installation large. */
export async function startInstallation(say: (line: string) => void) {
  const directory = mkdtempSync(join(process.env['QUORATE_BENCH'] ?? tmpdir(), 'quorate-bench-'))
  const closers: (() => unknown)[] = [() => rmSync(directory, { recursive: true, force: true })]
  const close = async (): Promise<void> => {
    for (const closer of closers.splice(0).toReversed()) await closer()
  }
  try {
    const finder = createBinaryFinder({ onProgress: say })
    const [programs, cluster] = [await finder.etcd('3.6'), clusterName(0)]
    const lab = await startProcessLab({ directory: join(directory, 'lab'), programs, cluster })
    closers.push(() => lab.stop())
    const temporal = await startTemporal({
      binary: (await finder.temporal()).path,
      logFile: join(directory, 'temporal.log'),
      databaseFile: join(directory, 'temporal.db'),
      searchAttributes: attributeNames,
    })
    closers.push(() => temporal.stop())
    const [state, runbooks] = [join(directory, 'worker'), join(directory, 'runbooks')]
    mkdirSync(runbooks)
    writeFileSync(join(runbooks, 'ask.yaml'), askRunbook)
    const { policy, keyFile } = writePolicy(directory)
    const settings = {
      ...onlyServer(process.env, temporal.address),
      QUORATE_INVENTORY: lab.inventory,
      QUORATE_HOME: state,
      QUORATE_STATE: state,
      QUORATE_RUNBOOKS: runbooks,
      QUORATE_POLICY: policy,
    }
    const worker = await startWorkerProcess({
      directory: state,
      address: temporal.address,
      inventory: lab.inventory,
      mark: { lab: `bench-${process.pid}` },
      environment: settings,
      say,
      signal: new AbortController().signal,
    })
    closers.push(() => worker.stop())
    const environment = { ...settings, QUORATE_BY: 'bench', QUORATE_KEY: keyFile }
    const person = await connect({ by: 'bench', key: { file: keyFile, signer: 'bench' }, settings })
    closers.push(() => person.close())
    const record = join(state, 'audit', 'record.db')
    const finished = await performRuns(person, lab, say)
    const { id: open } = await openQuestion(person, cluster)
    await addSchedules(environment, [cluster])
    return {
      ...{ directory, state, record, cluster, environment, person, close },
      inventory: lab.inventory,
      address: temporal.address,
      runs: { ...finished, open },
      async grow(size: Size): Promise<void> {
        const others = Array.from({ length: size.clusters - 1 }, (_, at) => clusterName(at + 1))
        closers.push(await addUnreachableClusters(lab.inventory, others))
        say(`Starting ${size.openRuns} runs and ${size.schedules} schedules …`)
        await Promise.all(others.slice(0, size.openRuns).map((name) => openQuestion(person, name)))
        await addSchedules(environment, others.slice(0, size.schedules))
        await copyRuns({ record, finished, cluster, others, count: size.finishedRuns, say })
      },
    }
  } catch (error) {
    await close()
    throw error
  }
}

/** The schedules are never due during the benchmark. */
async function addSchedules(environment: NodeJS.ProcessEnv, clusters: readonly string[]): Promise<void> {
  await closeAfter(await connectTo(environment, undefined), async (connection) => {
    const common = { runbook: 'etcd-backup', by: 'bench', everyMs: 3650 * 86_400_000 }
    const create = (cluster: string) =>
      createSchedule(connection, { ...common, name: `backup-${cluster}`, inputs: { cluster } })
    await collect(inOrder(clusters, 10, create))
  })
}

/** Adds clusters of three hosts with closed loopback ports. Returns a function that releases the ports. */
async function addUnreachableClusters(file: string, names: readonly string[]): Promise<() => void> {
  const lease = await allocatePorts(3)
  const [port, clientPort, peerPort] = lease.ports
  const inventory = parse(readFileSync(file, 'utf8'))
  for (const [at, name] of names.entries()) {
    const members: Record<string, string> = {}
    for (const number of [1, 2, 3]) {
      const [host, address] = [`${name}-h${number}`, `127.${number}.${at >> 7}.${(at % 128) + 1}`]
      inventory.hosts[host] = { address, ssh: { port }, etcd: { clientPort, peerPort } }
      members[`etcd-${number}`] = host
    }
    inventory.clusters[name] = { members }
  }
  writeFileSync(file, stringify(inventory))
  return () => lease.release()
}
