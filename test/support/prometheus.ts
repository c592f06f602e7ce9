import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { until } from './until.ts'

export interface MonitoringServer {
  readonly url: string
  stop(): Promise<void>
}

async function serve(program: string, port: number, flags: readonly string[]): Promise<MonitoringServer> {
  const child: ChildProcess = spawn(program, [`--web.listen-address=127.0.0.1:${port}`, ...flags], {
    stdio: 'ignore',
  })
  const url = `http://127.0.0.1:${port}`
  await until(`${program} to be ready`, async () => {
    if (child.exitCode !== null) throw new Error(`${program} ended at once.`)
    return (await fetch(`${url}/-/ready`).catch(() => undefined))?.ok === true
  })
  return { url, stop: async () => void (child.kill('SIGKILL') && (await once(child, 'exit'))) }
}

function written(directory: string, name: string, content: object): string {
  mkdirSync(directory, { recursive: true })
  writeFileSync(join(directory, name), JSON.stringify(content))
  return join(directory, name)
}

/** Starts Prometheus with one group of rules. */
export const startPrometheus = (directory: string, port: number, config: object, rules: object) =>
  serve('prometheus', port, [
    `--config.file=${written(directory, 'prometheus.yaml', { ...config, rule_files: [written(directory, 'rules.yaml', rules)] })}`,
    `--storage.tsdb.path=${join(directory, 'data')}`,
  ])

/** Starts an Alertmanager with gossip disabled, so that every instance sends every alert. */
export const startAlertmanager = (directory: string, port: number, config: object) =>
  serve('prometheus-alertmanager', port, [
    `--config.file=${written(directory, 'alertmanager.yaml', config)}`,
    `--storage.path=${join(directory, 'data')}`,
    '--cluster.listen-address=',
  ])
