// Compares a restore of deleted keys with a script that writes and reads them: `npm run bench:keys -- [--rounds 3]
// [--keys 50000] [--continuous]`. Ends by timing the history of a million changes.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import process from 'node:process'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { Worker } from 'node:worker_threads'
import { z } from 'zod'
import { collect, inOrder } from '../activities/common/in-order.ts'
import { setBackup } from '../lab/object-store.ts'
import { readWholeTimes } from '../worker/steps/continuous-backup.ts'
import { closers, startAll, waitFor } from './backups-world.ts'
import { timed } from './measure.ts'
import { megabytes } from './usage.ts'

const { values: flags } = parseArgs({
  options: {
    rounds: { type: 'string', default: '3' },
    keys: { type: 'string', default: '50000' },
    continuous: { type: 'boolean', default: false },
  },
})
const count = Number(flags.keys)

try {
  const { lab, clients, temporal, backup, environment, workerPid } = await startAll(3)
  const post = async (path: string, body: object): Promise<unknown> => {
    const answer = await fetch(`http://${clients[0]?.endpoint}/v3/kv/${path}`, {
      method: 'POST',
      body: JSON.stringify(body),
    })
    if (!answer.ok) throw new Error(await answer.text())
    return answer.json()
  }
  const rangeOf = (name: string) => ({ key: btoa(`${name}/`), range_end: btoa(`${name}0`) })
  const write = (name: string, total: number) => {
    const batch = (at: number) =>
      Array.from({ length: Math.min(125, total - 125 * at) }, (_, index) => ({
        requestPut: { key: btoa(`${name}/${(125 * at + index) % count}`), value: btoa('v'.repeat(60)) },
      }))
    const batches = Array.from({ length: Math.ceil(total / 125) }).keys()
    return collect(inOrder(batches, 4, (at) => post('txn', { success: batch(at) }).then(() => 0)))
  }
  const read = async (name: string) => {
    const { kvs } = z.object({ kvs: z.array(z.unknown()) }).parse(await post('range', rangeOf(name)))
    if (kvs.length !== count) throw new Error(`${name} has ${kvs.length} keys.`)
  }
  const quorate = async (expected: number, ...words: string[]) => {
    const command = fileURLToPath(new URL('../../cli/bootstrap.mjs', import.meta.url))
    const [code] = await once(
      spawn(process.execPath, [command, ...words], { env: environment, stdio: 'ignore' }),
      'exit',
    )
    if (code !== expected) throw new Error(`quorate ${words.join(' ')} exited with ${code}.`)
  }
  const untilStored = async (nowMs = Date.now()) =>
    flags.continuous &&
    waitFor(
      'the backup',
      async () => ((await readWholeTimes(temporal, lab.cluster))['@offsite'] ?? 0) > nowMs,
    )
  const measure = async (work: () => Promise<unknown>) => {
    const probe = new Worker(new URL('probe.js', import.meta.url), {
      workerData: clients.map(({ endpoint }) => endpoint),
    })
    const ask = async () => {
      probe.postMessage('', [])
      return String(await once(probe, 'message'))
    }
    await ask()
    await work()
    const longest = await ask()
    await probe.terminate()
    return longest
  }
  if (flags.continuous) setBackup(lab.inventory, { places: backup.places, continuous: true })
  await untilStored()
  const script = (name: string) => write(name, count).then(() => read(name))
  const restore = async (name: string) => {
    await quorate(3, 'run', 'etcd-restore-keys', '-c', lab.cluster, '-i', `prefix=${name}/`)
    await quorate(0, 'approve')
    await quorate(0, 'watch')
  }
  const compare = async <Figure>(name: string, take: (work: () => Promise<unknown>) => Promise<Figure>) => {
    const baseline = await take(() => script(name))
    await post('deleterange', rangeOf(name))
    await untilStored()
    const own = await take(() => restore(name))
    await read(name)
    await untilStored()
    const { header } = z
      .object({ header: z.object({ revision: z.string() }) })
      .parse(await post('range', { key: 'eA==' }))
    await post('compaction', { revision: header.revision, physical: true })
    return [baseline, own] as const
  }
  for (let round = 1; round <= Number(flags.rounds); round++) {
    const [baseline, own] = await compare(`timed-${round}`, timed)
    const [usual, felt] = await compare(`probed-${round}`, measure)
    console.log(
      `Script ${Math.round(baseline)} ms, restore ${Math.round(own)} ms, ratio ${(own / baseline).toFixed(1)}. Longest write by member: ${usual} ms and ${felt} ms. Worker: ${Math.round(megabytes(workerPid))} MB.`,
    )
  }
  await write('history', 1_000_000)
  await untilStored()
  const historyMs = await timed(() => quorate(0, 'run', 'etcd-key-history', '-c', lab.cluster))
  console.log(`The history of over a million changes took ${Math.round(historyMs)} ms.`)
} finally {
  for (const close of closers.toReversed()) await close()
}
