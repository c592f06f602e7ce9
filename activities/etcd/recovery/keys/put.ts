import { z } from 'zod'
import { no, yes } from '../../../common/answer.ts'
import { collect, inOrder } from '../../../common/in-order.ts'
import { type ActionContext, defineAction, type Precondition } from '../../../engine/action/action.ts'
import { jobKey } from '../../../engine/action/job-key.ts'
import { measureSize } from '../../../host/inspect/room.ts'
import { inTransactions, type Keyspace, type KeyWrite } from '../../access/client/keyspace.ts'
import type { StoredKey } from '../../access/client/stored-key.ts'
import { findHealthyEndpoint } from '../../quorum/status/serving-endpoint.ts'
import { readStaged, stagedDirectory, type StagedKeys, notStaged } from './staged.ts'
import { durableFunctions } from '../../../host/files/shell-functions.ts'
import { keyNames } from '../../access/client/key-names.ts'

const input = z.strictObject({
  cluster: z.string().describe('The cluster'),
  host: z.string().describe('The host that has the file written by keys.stage'),
  path: z.string().describe('The path of that file'),
})

type Staged = z.output<typeof input>

const keysStaged: Precondition<Staged> = {
  name: 'keys-staged',
  requires:
    'The file written by keys.stage exists on the host and matches this cluster, including the current cluster ID.',
  inputs: ['cluster', 'host', 'path'],
  establishedBy: ['keys.stage'],
  onAnyHost: true,
  check: async ({ host, path }, context) =>
    (await measureSize(context.host(host), path)) === undefined
      ? no(
          `${path} does not exist on ${host}. Later key restores delete staged files that are older than 7 days.`,
        )
      : yes,
}

const shared = {
  effect: 'change',
  subject: ['cluster'],
  input,
  example: { cluster: 'demo', host: 'host-4', path: '/var/lib/quorate/keys/run.json' },
  timeoutMs: 60 * 60_000,
  preconditions: [keysStaged],
  output: z.strictObject({
    done: z.int().describe('The number of keys now in the desired state'),
    passed: z
      .int()
      .describe('The number of keys that were skipped because a client wrote to them in the meantime'),
    passedNames: z.array(z.string()).describe('The first 20 skipped keys'),
  }),
} as const

export const keysPut = defineAction({
  name: 'keys.put',
  title: 'restore the keys',
  doc: 'Writes the keys staged by keys.stage to the running cluster, up to 100 per transaction. Skips any key that a client has written since keys.stage ran. Values are never written to the audit log.',
  needs: ['api', 'workHost'],
  ...shared,
  run: (asked, context) =>
    writeStagedKeys(context, asked, ({ key, value, present }, now) =>
      now?.value.equals(value) ? 'done' : { key, value, ifAt: present?.revision ?? 0 },
    ),
})

export const keysUndo = defineAction({
  name: 'keys.undo',
  title: 'undo the key restore',
  doc: 'Undoes keys.put: deletes the keys that did not exist before and resets the others to their previous values. Skips any key that does not have the restored value.',
  needs: ['api', 'workHost'],
  ...shared,
  run: (asked, context) =>
    writeStagedKeys(context, asked, ({ key, value, present }, now) => {
      if (present ? now?.value.equals(present.value) : now === undefined) return 'done'
      return now?.value.equals(value) ? { key, value: present?.value, ifAt: now.modRevision } : 'passed'
    }),
})

type Deciding = (
  staged: StagedKeys['keys'][number],
  now: StoredKey | undefined,
) => KeyWrite | 'done' | 'passed'

async function writeStagedKeys(context: ActionContext, asked: Staged, decide: Deciding) {
  const { keys, clusterId } = await readStaged(context, asked)
  const live: Keyspace = (await findHealthyEndpoint(context, asked.cluster)).keyspace(context.signal)
  if ((await live.now()).clusterId !== clusterId)
    throw notStaged(`${asked.cluster} had a different cluster ID when these keys were compared with it.`)
  const decisions = await collect(inOrder(keys, 16, async (one) => decide(one, await live.get(one.key, 0))))
  const passed: { readonly key: Buffer }[] = keys.filter((_, at) => decisions[at] === 'passed')
  const writes = decisions.filter((one) => typeof one !== 'string')
  let done = 0
  for await (const batch of inTransactions(writes)) {
    const held = await live.write(batch)
    passed.push(...batch.filter((_, at) => !held[at]))
    context.progress({ text: 'writing', done: (done += batch.length), total: writes.length, unit: 'entries' })
  }
  return { done: keys.length - passed.length, passed: passed.length, passedNames: keyNames(passed) }
}

export const keysDiscard = defineAction({
  name: 'keys.discard',
  title: 'remove the staged keys',
  doc: 'Removes the files that keys.stage wrote on a host in this run.',
  effect: 'change',
  needs: ['workHost'],
  subject: ['host'],
  input: z.strictObject({ host: z.string().describe('The host') }),
  output: z.strictObject({ removed: z.boolean().describe('Always true') }),
  example: { host: 'host-4' },
  run: async ({ host }, context) => {
    const script = `${durableFunctions}remove_entry "$1/$2".*.json`
    const argv = ['sh', '-c', script, 'keys', stagedDirectory(context, host), context.run.key]
    await context.host(host).job(jobKey(context), { argv }, { signal: context.signal })
    return { removed: true }
  },
})
