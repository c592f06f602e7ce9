import { z } from 'zod'
import { no, yes } from '../../../common/answer.ts'
import { ActionError, RefusedError } from '../../../common/failure.ts'
import { defineAction, type Precondition } from '../../../engine/action/action.ts'
import { jobKey } from '../../../engine/action/job-key.ts'
import { type EtcdHost, etcdHost, type OnHost, onHostInput } from '../../access/host/etcd-host.ts'
import { fencing, readFence } from '../../access/managers/fence-note.ts'
import { readServiceFacts, whyNotStopped } from '../../access/managers/proof.ts'
import { askReturned, examineReturned } from '../../diagnosis/inventory/returned-host.ts'
import { compareReturned } from '../../diagnosis/inventory/returned-writes.ts'
import { jobStorable, serviceManagerRight } from './preconditions.ts'
import { stopCommand } from './stopping.ts'

const fenceApproved: Precondition<OnHost> = {
  name: 'fence-approved',
  requires:
    'The host is under leftOut, the approval of a recovery named it, its data is of the cluster that the recovery replaced, and the recovered cluster has quorum.',
  inputs: ['cluster', 'host'],
  failsEarly: true,
  check: async (where, context) => {
    const verdict = await examineReturned(etcdHost(where, context))
    return verdict.is === 'problem' ? no(`${where.host} was not fenced. ${verdict.why}`) : yes
  },
}

export const fenceOldMember = defineAction({
  name: 'service.fenceOldMember',
  title: 'stop and fence the old member',
  replaces: 'member',
  doc: 'Stops and fences etcd on a host that a recovery left out, after comparing its newest keys with the recovered cluster. Leaves its data in place. Does nothing if the host is fenced and etcd is stopped.',
  // It takes no member of the cluster out of service.
  effect: 'change',
  needs: ['api', 'host', 'process'],
  subject: ['host', 'cluster'],
  input: onHostInput,
  output: z.strictObject({
    recovery: z
      .string()
      .describe('The run whose approval covers the fence; "" if the host was already fenced'),
    host: z.string().default('').describe('The host'),
    written: z.string().describe('What the comparison of its keys found'),
  }),
  example: { cluster: 'demo', host: 'host-2' },
  preconditions: [fenceApproved, serviceManagerRight, jobStorable],
  timeoutMs: 120_000,
  run: async (asked, context) => {
    const target = etcdHost(asked, context)
    const status = await askReturned(target)
    const verdict = await examineReturned(target, status?.clusterId)
    if (verdict.is === 'problem')
      throw new RefusedError(`${asked.host} was not fenced. ${verdict.why}`, {
        precondition: 'fence-approved',
      })
    if (verdict.is !== 'approved') return { recovery: '', host: asked.host, written: '' }
    const written = await compareReturned(target, status)
    await stopAndFence(target, (status?.leader ?? '0') === '0').catch((error: unknown) => {
      // A stopped member cannot be compared again.
      if (error instanceof ActionError) error.message += ` ${written}`
      throw error
    })
    return { recovery: verdict.recovery, host: asked.host, written }
  },
})

async function stopAndFence(target: EtcdHost, isLeaderless: boolean): Promise<void> {
  const { name, remote, layout, context } = target
  const { signal } = context
  // The quorum that matters to this stop is that of the old cluster.
  const old: EtcdHost = { ...target, context: { ...context, quorum: 'lost' } }
  const stop = stopCommand(old, { memberId: undefined, identity: undefined, isLeaderless })
  await remote.job(jobKey(context, 'stop'), { argv: stop }, { signal })
  const fence = fencing(remote, layout, 'disable', context.run.id)
  await remote.job(jobKey(context, 'fence'), { argv: fence }, { signal })
  const [facts, { state }] = await Promise.all([readServiceFacts(remote, layout), readFence(remote, layout)])
  const why = whyNotStopped(facts) || (state === 'up' ? '' : 'the fence is not in place')
  if (why !== '') throw new ActionError(`etcd on ${name} was told to stop and stay off, but ${why}.`)
}
