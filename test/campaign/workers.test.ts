import { execFileSync } from 'node:child_process'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { openConnection, type TemporalConnection } from '../../client/connection.ts'
import { type PostgresServer, startPostgres, whyNoPostgres } from '../../lab/postgres.ts'
import { type Lab, startProcessLab } from '../../lab/process.ts'
import { createBinaryFinder } from '../../lab/programs/binaries.ts'
import { findTemporalServer } from '../../lab/programs/temporal-server-programs.ts'
import { startTemporalOnPostgres, type TemporalOnPostgres } from '../../lab/temporal-postgres.ts'
import { quorateProcess } from '../support/cli-process.ts'
import { until } from '../support/until.ts'
import { membersNow, runWithId, type ServerProcess, whileWriting, workerProcess } from '../support/world.ts'

const describeHere = whyNoPostgres() === undefined ? describe : describe.skip

/** The tests build on each other. The audit log has its own Postgres server, so that it can fail independently. */
describeHere(
  'two workers on the real Temporal server, with files from git and the record in Postgres',
  () => {
    const directory = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'quorate-workers-')))
    const at = (...path: readonly string[]): string => join(directory, ...path)
    const [checkout, committed] = [at('checkout'), at('checkout', 'etcd', 'inventory.yaml')]
    const names = ['a', 'b'] as const
    const workers = new Map<string, ServerProcess>()
    let lab: Lab
    let temporal: TemporalOnPostgres
    let postgres: PostgresServer
    let connection: TemporalConnection
    let environment: Readonly<Record<string, string>>
    let endpoints: readonly string[]

    const quorate = (line: string, more = {}) =>
      quorateProcess(line.split(' '), { ...environment, QUORATE_INVENTORY: committed, ...more }, checkout)
    const git = (line: string, input = '') => execFileSync('git', line.split(' '), { cwd: checkout, input })
    const fileOf = (name: string): string => at(name, 'inventory.yaml')
    const read = (file: string): string => fs.readFileSync(file, 'utf8')
    const workerOf = (name: string) =>
      workerProcess({ ...environment, QUORATE_INVENTORY: fileOf(name), QUORATE_STATE: at(name) }, at(name))

    /** Deploys the inventory as the kubelet does a ConfigMap: writes a new directory and switches a symlink. */
    function deploy(name: string, mode: number, text = read(committed)): void {
      const version = fs.mkdtempSync(at(name, '..version'))
      fs.writeFileSync(join(version, 'inventory.yaml'), text, { mode })
      fs.symlinkSync(join(version, 'inventory.yaml'), at(name, 'next'))
      fs.renameSync(at(name, 'next'), fileOf(name))
    }

    async function start(runbook: string, inputs: object) {
      const workflowId = `${runbook}-${Date.now()}`
      const args = [{ cluster: 'demo', ...inputs }]
      await connection.client.workflow.start(runbook, {
        workflowId,
        taskQueue: 'ops',
        args,
        memo: { by: 'ada' },
      })
      return runWithId(connection, workflowId)
    }

    /** Inspects the cluster with each worker in turn while the other one is down. */
    async function expectAgreement(member: string, host: string): Promise<void> {
      for (const [name, worker] of workers) {
        const other = workers.get(name === 'a' ? 'b' : 'a')
        if (worker.pid() === undefined) await worker.start()
        await other?.kill()
        const { outputs } = await (await start('etcd-inspect', {})).result()
        expect(outputs).toMatchObject({ summary: expect.stringContaining('3 of 3'), problems: [] })
        expect(JSON.stringify(outputs['members'])).toMatch(new RegExp(`${member}[^"]*${host}`))
      }
      await workers.get('a')?.start()
    }

    beforeAll(async () => {
      temporal = await startTemporalOnPostgres(await findTemporalServer(), at('temporal.log'))
      postgres = await startPostgres()
      const programs = await createBinaryFinder().etcd('3.6')
      lab = await startProcessLab({ directory: at('lab'), programs, members: 3, spares: 2 })
      endpoints = lab.hosts.map(({ address, clientPort }) => `${address}:${clientPort}`)
      environment = {
        TEMPORAL_ADDRESS: temporal.address,
        QUORATE_HOME: at('home'),
        QUORATE_TASK_QUEUE: 'ops',
        QUORATE_HEARTBEAT_TIMEOUT: '5s',
        QUORATE_AUDIT: postgres.url('record', 'worker'),
        QUORATE_AUDIT_KEY: at('seal.pem'),
      }
      fs.cpSync(lab.inventory, committed)
      git('init --quiet')
      const owner = await postgres.createDatabase('record')
      expect(await quorate(`audit prepare ${owner} --role worker --key ${at('seal.pem')}`)).toMatchObject({
        code: 0,
      })
      for (const name of names) {
        fs.mkdirSync(at(name))
        deploy(name, 0o444)
        workers.set(name, workerOf(name))
        await workers.get(name)?.start()
      }
      connection = await openConnection({ environment })
    }, 7_200_000)

    afterAll(async () => {
      for (const worker of workers.values()) await worker.kill()
      await connection?.close()
      await Promise.all([lab?.stop(), temporal?.stop(), postgres?.stop()])
      fs.rmSync(directory, { recursive: true })
    })

    test('a worker without the key of the record does not start, and makes none', async () => {
      await expect(workerOf('a').start({ QUORATE_AUDIT_KEY: '' })).rejects.toThrow(/is sealed with the key/)
      expect(fs.existsSync(at('a', 'audit', 'seal.pem'))).toBe(false)
    })

    test('commands keep to their task queue', async () => {
      expect(await quorate('run etcd-inspect -c demo')).toMatchObject({ code: 0 })
      expect(
        (await quorate('plan etcd-migrate-node -c demo -i member=etcd-1 -i to=h4 --json')).out,
      ).toContain('etcd-1 is on h4')
      expect(await quorate('schedule etcd-inspect -c demo --every 24h')).toMatchObject({ code: 0 })
      for (const list of ['runs', 'schedules']) {
        await until(`the list of ${list}`, async () => (await quorate(list)).out.includes('etcd-inspect'))
        expect((await quorate(list, { QUORATE_TASK_QUEUE: 'a "b"' })).out).not.toContain('etcd-inspect-demo')
      }
      expect(await quorate('run etcd-inspect -c demo', { QUORATE_TASK_QUEUE: '' })).toMatchObject({ code: 4 })
    })

    test('a move ends well although its worker is killed, and both workers know where the member is', async () => {
      const ids = async () => (await membersNow({ endpoints })).map(({ memberId }) => memberId).toSorted()
      const before = await ids()
      const { lost } = await whileWriting({ endpoints }, async () => {
        const run = await start('etcd-migrate-node', { member: 'etcd-1', to: 'h4', stable: '1s' })
        const busyWorker = async () => {
          if ((await ids().catch(() => before)).length === 3) return undefined
          const pending = (await run.handle.describe()).raw.pendingActivities ?? []
          const steps = pending.filter(({ activityType }) => !activityType?.name?.startsWith('quorate.'))
          return [...workers.values()].find((worker) =>
            steps.some(({ lastWorkerIdentity }) => lastWorkerIdentity?.startsWith(`${worker.pid()}@`)),
          )
        }
        await until(
          'a step while the member is down',
          async () => {
            const worker = await busyWorker()
            await worker?.kill()
            return worker !== undefined
          },
          240_000,
          20,
        )
        await run.result()
      })
      expect([lost, await ids()]).toEqual([[], before])
      expect(names.map((name) => read(fileOf(name)))).toEqual([read(committed), read(committed)])
      await expectAgreement('etcd-1', 'h4')
      const checked = await quorate('inventory check --json')
      expect(JSON.parse(checked.out)).toMatchObject({ differences: [], keptChanges: 1 })
    })

    test('a file in conflict stops runs, and names the way out', async () => {
      const text = read(committed).replace('etcd-1: h1', 'etcd-1: h5').replace(', h5', '')
      for (const name of names) deploy(name, 0o444, text)
      const refused = await quorate('run etcd-inspect -c demo')
      expect(refused.out + refused.err).toMatch(/from h1 to h4[^]*inventory\s+forget\s+demo/)
      expect(await quorate(`inventory diff --inventory ${fileOf('a')}`)).toMatchObject({ code: 2, out: '' })
      for (const name of names) deploy(name, 0o444)
    })

    test('without the record, nobody says that there are no changes', async () => {
      const back = await postgres.kill()
      try {
        expect(await quorate('inventory diff')).toMatchObject({ code: 1, out: '' })
        expect(JSON.parse((await quorate('inventory check --json')).out)).toMatchObject({ keptChanges: null })
        const refused = await quorate('plan etcd-inspect -c demo')
        expect(refused.out + refused.err).toMatch(/Could\s+not\s+determine\s+where\s+the\s+members\s+are/)
      } finally {
        await back()
      }
    })

    test('git takes the change, and the workers agree while only one has the commit', async () => {
      const { out, code } = await quorate('inventory diff --check')
      expect(code).toBe(1)
      git('apply', out)
      expect(read(committed)).toBe(
        read(lab.inventory).replace('[ h4', '[ h1').replace('etcd-1: h1', 'etcd-1: h4'),
      )
      expect(await quorate('inventory diff --check')).toMatchObject({ code: 0, out: '' })
      deploy('a', 0o444)
      await expectAgreement('etcd-1', 'h4')
    })

    test('with writable copies, one file is written through its link, and both workers agree', async () => {
      for (const name of names) deploy(name, 0o640)
      await (await start('etcd-migrate-node', { member: 'etcd-2', to: 'h1', stable: '1s' })).result()
      expect(names.filter((name) => read(fileOf(name)).includes('etcd-2: h1'))).toHaveLength(1)
      for (const file of names.map(fileOf))
        expect([fs.lstatSync(file).isSymbolicLink(), fs.statSync(file).mode & 0o777]).toEqual([true, 0o640])
      await expectAgreement('etcd-2', 'h1')
    })

    test('changes can be forgotten', async () => {
      const changes = async () => JSON.parse((await quorate('inventory diff --json')).out).changes
      expect((await quorate('inventory forget demo')).out).toContain('Would drop demo: etcd-2 is on h1')
      expect(await changes()).toMatchObject([{ cluster: 'demo', says: 'etcd-2 is on h1' }])
      expect(await quorate('inventory forget demo --yes')).toMatchObject({ code: 0 })
      expect(await changes()).toEqual([])
    })

    test('one key has sealed all runs', async () => {
      const verified = async () =>
        JSON.parse((await quorate(`audit verify --json --key ${at('seal.pem.pub')}`)).out)
      await until('all runs to be sealed', async () => (await verified()).checkpoints >= 9)
      expect(await verified()).toMatchObject({ ok: true, signers: [{ trusted: true }] })
    })
  },
)
