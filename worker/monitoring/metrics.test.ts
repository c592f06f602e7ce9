import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from '@jest/globals'
import { createWorkerMetrics, type GaugedState } from './metrics.ts'
import { noAfterSteps } from '../../dsl/etcd/layout.ts'

const cluster = (name: string) => ({ name, members: {}, spares: [], etcd: {}, after: noAfterSteps })
const unknown: GaugedState = {
  health: { phase: 'starting', works: new Map() },
  clusters: [cluster('prod'), cluster('new')],
  facts: undefined,
  runs: undefined,
  breakGlass: false,
}
const samples = (text: string, name: RegExp) =>
  text.split('\n').filter((line) => !line.startsWith('#') && name.test(line))

test('what is unknown has no sample, and labels name only clusters of the inventory', async () => {
  const metrics = await createWorkerMetrics()
  const waiting = { runbook: 'r', cluster: 'gone', state: 'waiting' }
  const known: GaugedState = {
    ...unknown,
    facts: [
      { kind: 'backup', cluster: 'prod', run: '', atMs: 1000 },
      { kind: 'backup', cluster: 'gone', run: '', atMs: 1000 },
      { kind: 'certificates', cluster: 'prod', run: '', atMs: 2000, endsMs: 10_000 + 2 * 86_400_000 },
    ],
    runs: [3000, 6000].map((waitsSinceMs) => Object.assign({ waitsSinceMs }, waiting)),
  }
  const told = /knows|age_seconds|days_left|runs_open|wait_seconds/
  expect(samples(await metrics.text(known, 10_000), told)).toEqual([
    'quorate_worker_knows{what="runs"} 1',
    'quorate_worker_knows{what="clusters"} 1',
    'quorate_worker_knows{what="schedules"} 0',
    'quorate_runs_open{runbook="r",cluster="",state="waiting"} 2',
    'quorate_run_wait_seconds{runbook="r",cluster=""} 7',
    'quorate_cluster_backup_age_seconds{cluster="prod"} 9',
    'quorate_cluster_certificates_read_age_seconds{cluster="prod"} 8',
    'quorate_cluster_certificate_days_left{cluster="prod"} 2',
  ])
  expect(samples(await metrics.text(unknown), told)).toEqual([
    'quorate_worker_knows{what="runs"} 0',
    'quorate_worker_knows{what="clusters"} 0',
    'quorate_worker_knows{what="schedules"} 0',
  ])
})

test('the manual has every metric and alert, and alerts use only metrics that exist', async () => {
  const namesIn = (text: string, name: RegExp) => [...new Set(text.match(name))].toSorted()
  const read = (path: string) => readFileSync(join(__dirname, '../..', path), 'utf8')
  const [manual, rules] = [read('docs/how-to/monitor.md'), read('deploy/prometheus/alerts.yaml')]
  const served = namesIn(await (await createWorkerMetrics()).text(unknown), /(?<=TYPE )quorate_\w+/g)
  expect(namesIn(manual, /quorate_\w+/g)).toEqual(served)
  expect(served).toEqual(expect.arrayContaining(namesIn(rules, /quorate_\w+/g)))
  const alert = /Quorate[A-Z]\w+/g
  expect(namesIn(manual, alert)).toEqual(namesIn(rules, alert))
  expect(namesIn(read('deploy/prometheus/alerts.test.yaml'), alert)).toEqual(namesIn(rules, alert))
})
