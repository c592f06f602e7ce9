// Measures the time from an alert to a recovery proposal, with two of three hosts down: `npm run bench:proposal`.
// Requires Linux and root. `--profile` shows the activities of the incident and its plan.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import process from 'node:process'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { allocatePorts } from '../lab/ports.ts'
import { settings } from './settings.ts'
import { timelineOf } from './timeline.ts'
import { command, startWorld } from './world.ts'

const say = (line: string): void => void process.stderr.write(`${line}\n`)
const { values } = parseArgs({
  options: { profile: { type: 'boolean', default: false } },
})
const token = 'a-token-for-the-benchmark'

const world = await startWorld({
  setting: settings.plain,
  runbooks: [],
  profile: false,
  postgres: false,
  say,
})
try {
  const url = await startReceiver()
  await world.quorate('etcd-backup', {})
  await Promise.all([world.lab.kill('h2'), world.lab.kill('h3')])
  // An alert takes at least a minute to fire, and by then the worker's connections to those hosts have closed.
  await sleep(15_000)
  console.log(`Time from webhook to proposal: ${(await measure(url)).toFixed(1)} s`)
} finally {
  await world.close()
}

async function startReceiver(): Promise<string> {
  const { ports, release } = await allocatePorts(1)
  const address = `127.0.0.1:${ports[0]}`
  const env = { ...world.environment, QUORATE_INVENTORY: world.lab.inventory, QUORATE_ALERTS_TOKEN: token }
  const receiver = spawn(process.execPath, [command, 'alerts', '--listen', address], { env, stdio: 'ignore' })
  const ended = once(receiver, 'exit').finally(release)
  world.closeWith(async () => receiver.kill() && ended)
  return `http://${address}/alerts`
}

/** Sends an alert and returns the seconds until its incident asks for approval, then rejects the proposal. */
async function measure(url: string): Promise<number> {
  const labels = { alertname: 'etcdInsufficientMembers', cluster: world.lab.cluster }
  const startMs = Date.now()
  const alerts = [{ status: 'firing', labels, startsAt: new Date(startMs).toISOString() }]
  const body = JSON.stringify({ version: '4', alerts })
  const answer = await fetch(url, { method: 'POST', headers: { authorization: `Bearer ${token}` }, body })
  if (!answer.ok) throw new Error(`The receiver returned ${answer.status}: ${await answer.text()}`)
  for (; Date.now() - startMs < 240_000; await sleep(200)) {
    const [id] = await newest('quorateIncident', startMs)
    const run = id === undefined ? undefined : await world.person.show(id).catch(() => undefined)
    if (!run?.waiting) continue
    const seconds = (Date.now() - startMs) / 1000
    if (!run.waiting.offers.includes('approve')) throw new Error(`No proposal: ${run.waiting.message}`)
    if (values.profile) {
      for (const each of [run.id, ...(await newest('quoratePlan', startMs))])
        say(await timelineOf(world.client, each))
      say(run.waiting.message)
    }
    await world.person.decide(run, 'reject')
    return seconds
  }
  throw new Error('No proposal within four minutes.')
}

async function newest(type: string, sinceMs: number): Promise<readonly string[]> {
  for await (const { workflowId, startTime } of world.client.workflow.list({
    query: `WorkflowType = '${type}'`,
  }))
    if (startTime.getTime() >= sinceMs) return [workflowId]
  return []
}
