import type { Client, CurrentRun, NamedValues } from '../client/index.ts'
import type { Lab } from '../lab/process.ts'

/** The runbook `ask`, which waits for an approval and contacts no host. JSON is valid YAML. */
export const askRunbook = JSON.stringify({
  runbook: 1,
  name: 'ask',
  title: 'Wait for an approval',
  inputs: { cluster: { type: 'cluster', description: 'The cluster' } },
  steps: [{ id: 'consent', approve: { message: 'Go on with ${{ inputs.cluster }}?', by: 'operator' } }],
})

/** Starts a run, and returns it once it waits for an approval. */
export async function openQuestion(person: Client, cluster: string): Promise<CurrentRun> {
  const id = await person.start('ask', { cluster })
  for await (const run of person.follow(id)) if (run.waiting) return run
  throw new Error(`${id} ended without asking: ${(await person.show(id)).failure}`)
}

export type FinishedRuns = Awaited<ReturnType<typeof performRuns>>

/** Performs one run of each common kind, and returns their IDs. */
export async function performRuns(person: Client, lab: Lab, say: (line: string) => void) {
  const perform = async (runbook: string, inputs: NamedValues = {}): Promise<string> => {
    say(`Running ${runbook} …`)
    const id = await person.start(runbook, { cluster: lab.cluster, ...inputs })
    let answered: number | undefined
    for await (const run of person.follow(id)) {
      const { waiting, failure } = run
      if (failure !== undefined) throw new Error(`${id} failed: ${failure}`)
      if (waiting === undefined || waiting.ask === answered) continue
      if (!waiting.offers.includes('approve')) throw new Error(`${id} failed: ${waiting.message}`)
      answered = waiting.ask
      await person.decide(run, 'approve')
    }
    return id
  }
  const backup = await perform('etcd-backup')
  const drill = await perform('etcd-backup-drill', { host: lab.spares[0] ?? '' })
  const restart = await perform('etcd-rolling-restart', { soak: '1s', tryFirst: false })
  for (const host of Object.values(lab.members).slice(1)) await lab.kill(host)
  const recovery = await perform('etcd-recover', { way: 'survivor', stable: '1s' })
  const inspection = await perform('etcd-inspect', { hash: false, backups: true })
  return { backup, drill, restart, recovery, inspection }
}
