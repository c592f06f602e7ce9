import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import type { DoctorFinding } from '../../../cli/doctor/finding.ts'
import { allocatePorts } from '../../../lab/ports.ts'
import { loadInventory } from '../../../worker/inventory/inventory.ts'
import { describeOnHosts, type HostsWorld, shell, startHostsWorld } from '../../hosts/world.ts'
import { logLines, pageOf } from '../../support/watched-worker.ts'
import { until, eventually } from '../../support/until.ts'
import { type ServerProcess, workerProcess } from '../../support/world.ts'
import { createSchedule, deleteSchedule } from '../../../client/schedule.ts'
import { setBackup } from '../../support/object-store.ts'

const root = resolve(__dirname, '../../..')
const rules = join(root, 'deploy/prometheus')
const hasPrometheus = process.env['CI'] === 'true' || spawnSync('promtool', ['--version']).status === 0

const promtool = (argv: readonly string[], input = '') => {
  const { status, stdout, stderr } = spawnSync('promtool', argv, { input, encoding: 'utf8' })
  return { status, said: `${stdout}${stderr}` }
}

;(hasPrometheus ? describe : describe.skip)('Prometheus', () => {
  test('promtool passes the tests of the alerts', () => {
    expect(promtool(['test', 'rules', join(rules, 'alerts.test.yaml')])).toMatchObject({ status: 0 })
  })

  describeOnHosts('scrapes two workers', () => {
    let world: HostsWorld
    let other: ServerProcess
    let second: { readonly directory: string }
    let prometheus: ChildProcess | undefined
    let ports: readonly number[]
    let release: () => void
    const at = (worker: number) => ({ QUORATE_LISTEN: `127.0.0.1:${ports[worker]}` })

    beforeAll(async () => {
      const lease = await allocatePorts(3)
      ports = lease.ports
      release = lease.release
      const workerEnvironment = {
        QUORATE_LOG: 'json',
        QUORATE_RUNBOOKS: join(root, 'test/runbooks'),
        ...at(0),
      }
      world = await startHostsWorld({ workerEnvironment })
      second = { directory: join(world.directory, 'second') }
      mkdirSync(second.directory)
      other = workerProcess({ ...world.environment, ...at(1) }, second.directory)
      await other.start()

      // Use the shipped rules without their `for` durations, which the promtool test covers.
      const file = (name: string, text: string): string => {
        writeFileSync(join(second.directory, name), text)
        return join(second.directory, name)
      }
      const config = {
        global: { scrape_interval: '5s', evaluation_interval: '1s' },
        rule_files: [
          file(
            'alerts.yaml',
            readFileSync(join(rules, 'alerts.yaml'), 'utf8').replaceAll(/^ +for: .*\n/gm, ''),
          ),
        ],
        scrape_configs: [
          { job_name: 'quorate', static_configs: [{ targets: [0, 1].map((one) => at(one).QUORATE_LISTEN) }] },
        ],
      }
      prometheus = spawn(
        'prometheus',
        [
          `--config.file=${file('prometheus.yaml', JSON.stringify(config))}`,
          `--storage.tsdb.path=${join(second.directory, 'data')}`,
          `--web.listen-address=127.0.0.1:${ports[2]}`,
        ],
        { stdio: 'ignore' },
      )
    })
    afterAll(async () => {
      if (prometheus?.kill('SIGKILL')) await once(prometheus, 'exit')
      await other?.stop()
      await world?.close()
      release?.()
    })

    /** Waits until exactly these alerts fire. One worker is enough for that; the other may be two seconds behind. */
    async function untilFiring(...names: readonly string[]): Promise<void> {
      let firing: readonly string[] = []
      const matches = async (): Promise<boolean> => {
        const answer = await fetch(`http://127.0.0.1:${ports[2]}/api/v1/alerts`).catch(() => undefined)
        if (!answer?.ok) return false
        const { data } = (await answer.json()) as { data: { alerts: { labels: { alertname: string } }[] } }
        firing = [...new Set(data.alerts.map(({ labels }) => labels.alertname.replace('Quorate', '')))]
          // These follow the worker's next look at the backups, which has its own check below.
          .filter((name) => !['RecoveryInDoubt', 'DestinationBehind'].includes(name))
          .toSorted()
        return firing.join() === names.toSorted().join()
      }
      await until('the alerts', matches, 90_000, 500).catch(() => undefined)
      expect(firing).toEqual(names.toSorted())
    }

    async function valueOf(worker: { readonly directory: string }, sample: string): Promise<number> {
      const { text } = await pageOf(worker, '/metrics')
      return Number(
        text
          .split('\n')
          .find((line) => line.startsWith(sample))
          ?.split(' ')
          .at(-1),
      )
    }

    async function doctor(flags: readonly string[] = [], settings: Readonly<Record<string, string>> = {}) {
      const child = spawn(process.execPath, [join(root, 'cli/bootstrap.mjs'), 'doctor', '--json', ...flags], {
        env: { ...process.env, ...world.environment, QUORATE_HOME: world.directory, ...settings },
        stdio: ['ignore', 'pipe', 'inherit'],
      })
      const [out] = await Promise.all([child.stdout.toArray(), once(child, 'exit')])
      const { findings } = JSON.parse(out.join('')) as { findings: DoctorFinding[] }
      return { code: child.exitCode, findings, notOk: findings.filter(({ state }) => state !== 'ok') }
    }

    test('a cluster of which nothing is known fires, until a backup, a drill and an inspection have run', async () => {
      await untilFiring('BackupUnknown', 'DrillUnknown', 'CertificatesUnknown')
      const cluster = world.lab.cluster
      await (await world.start('etcd-backup', { cluster })).result()
      await untilFiring('DrillUnknown', 'CertificatesUnknown')
      await (await world.start('etcd-backup-drill', { cluster, host: 'h4' })).result()
      await (await world.start('etcd-inspect', { cluster })).result()
      await untilFiring()
      await until(
        'the first worker to read the inspection',
        async () => (await valueOf(world, 'quorate_cluster_certificate_days_left{')) > 0,
      )
      const { text } = await pageOf(world, '/metrics')
      for (const name of ['steps_total', 'ssh_commands_total', 'runs_ended_total'])
        expect(text + (await pageOf(second, '/metrics')).text).toContain(`\nquorate_${name}{`)
      // promtool objects to the unit, but certificate lifetimes are usually given in days.
      expect(promtool(['check', 'metrics'], text).said.trim()).toMatch(
        /^quorate_cluster_certificate_days_left .*"days"$/,
      )
    })

    test('every query of the dashboard has data', async () => {
      const before = readFileSync(world.lab.inventory)
      setBackup(world.lab.inventory, { host: 'h5', directory: '/var/backups/etcd', continuous: true })
      await createSchedule(world.connection, {
        name: 'rare',
        runbook: 'etcd-inspect',
        inputs: { cluster: world.lab.cluster },
        by: 'ada',
        cron: ['0 0 29 2 *'],
      })
      const { panels } = JSON.parse(readFileSync(join(root, 'deploy/grafana/quorate.json'), 'utf8'))
      for (const { title, targets } of panels)
        await eventually(async () => {
          const query = encodeURIComponent(targets[0].expr.replaceAll('$cluster', '.*'))
          const answer = await (
            await fetch(`http://127.0.0.1:${ports[2]}/api/v1/query?query=${query}`)
          ).text()
          expect(`${title}: ${answer}`).toMatch(/"value":\[[\d.]+,"\d/)
        }, 180_000)
      writeFileSync(world.lab.inventory, before)
      await deleteSchedule(world.connection, 'rare')
    })

    test('a worker that starts again knows what the other one knows', async () => {
      await other.kill()
      await other.start()
      await until(
        'the record to be read',
        async () => (await valueOf(second, 'quorate_worker_knows{what="clusters"}')) === 1,
      )
      for (const name of ['backup_age_seconds', 'drill_age_seconds', 'certificate_days_left'])
        await eventually(async () => {
          const [one = 0, two = 0] = await Promise.all(
            [world, second].map((each) => valueOf(each, `quorate_cluster_${name}{`)),
          )
          expect(Math.abs(one - two)).toBeLessThan(1)
        })
      const ends = await shell(
        world.lab,
        'h1',
        'for f in /etc/etcd/pki/*.crt; do openssl x509 -enddate -noout -in "$f"; done',
      )
      const endMs = Math.min(...ends.split('\n').map((line) => Date.parse(line.replace('notAfter=', ''))))
      expect(await valueOf(second, 'quorate_cluster_certificate_days_left{')).toBeCloseTo(
        (endMs - Date.now()) / 86_400_000,
        1,
      )
    })

    test('doctor misses only a policy, and then a key that all may read and a wrong namespace', async () => {
      const notices = join(world.directory, 'notices')
      const well = await doctor(['--notify'], { QUORATE_NOTIFY: `file:${notices}` })
      // Each worker that trusts everyone has a warning.
      expect(well.code).toBe(0)
      expect(new Set(well.notOk.map(({ check, state }) => `${check} ${state}`))).toEqual(
        new Set(['policy warning']),
      )
      for (const worker of [world.worker, other])
        expect(well.findings).toContainEqual(
          expect.objectContaining({ check: 'workers', text: expect.stringContaining(`${worker.pid()}@`) }),
        )
      expect(readFileSync(notices, 'utf8')).toContain('is testing this channel')

      const key = (await loadInventory(world.lab.inventory)).clusters[world.lab.cluster]?.tls?.key ?? ''
      chmodSync(key, 0o644)
      const ill = await doctor([], { TEMPORAL_NAMESPACE: 'other' })
      chmodSync(key, 0o600)
      expect(ill.notOk.map(({ check, state }) => `${check} ${state}`)).toEqual([
        'temporal problem',
        'workers unknown',
        'keys warning',
        'policy unknown',
        'notices warning',
      ])
      expect(await doctor([], { QUORATE_TASK_QUEUE: 'other' })).toMatchObject({ code: 4 })
    })

    test('a run that waits, a run that fails and a host without SSH fire', async () => {
      const run = await world.start('ask-and-wait', { cluster: world.lab.cluster })
      await untilFiring('RunWaits')
      await eventually(async () =>
        expect(await valueOf(world, 'quorate_run_wait_seconds{runbook="ask-and-wait"')).toBeGreaterThan(0),
      )
      await run.handle.terminate()
      await untilFiring('RunFailed')

      await world.lab.kill('h4')
      for (let times = 0; times < 3; times++)
        await (await world.start('etcd-inspect', { cluster: world.lab.cluster })).result()
      await untilFiring('RunFailed', 'SshFails')
      const isInDoubt = async () =>
        /^quorate_cluster_recoverable\{.*"doubt"\} 1$/m.test((await pageOf(world, '/metrics')).text)
      await until('the verdict to be in doubt', isInDoubt, 150_000, 1000)
      const { code, notOk } = await doctor()
      expect(code).toBe(1)
      expect(notOk).toContainEqual(
        expect.objectContaining({ check: 'hosts', text: expect.stringMatching(/^h4: /) }),
      )
    })

    test('without Temporal the workers live, are not ready, and still end in time', async () => {
      await world.temporal.stop()
      await untilFiring('RunFailed', 'SshFails', 'NoWorker', 'WorkerCheckFails', 'WorkerBlind')
      expect(await pageOf(world, '/healthz')).toMatchObject({ status: 200 })
      expect(await pageOf(world, '/readyz')).toMatchObject({
        status: 503,
        text: expect.stringContaining('temporal: failing'),
      })
      const startMs = Date.now()
      await Promise.all([world.worker.stop(), other.stop()])
      expect(Date.now() - startMs).toBeLessThan(30_000)
      expect(logLines(world).length).toBeGreaterThan(0)
    })
  })
})
