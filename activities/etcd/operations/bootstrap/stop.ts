import { z } from 'zod'
import { memberStopped } from '../../../../dsl/inventory/cluster-model.ts'
import { defineAction } from '../../../engine/action/action.ts'
import { setAsideWords } from '../../access/host/names.ts'
import { setAsideScript } from '../../access/host/scripts.ts'
import { ActionError } from '../../../common/failure.ts'
import { jobKey } from '../../../engine/action/job-key.ts'
import { serviceManager } from '../../access/managers/manager.ts'
import { readServiceFacts, whyNotStopped } from '../../access/managers/proof.ts'
import { waitForAll } from '../../../common/on-every-host.ts'
import { movable } from '../data/preconditions.ts'
import { entryFunctions } from '../../../host/inspect/place-functions.ts'
import { findBegunHosts, startMarkerPath } from './begun.ts'
import { forEveryMember, neverWritten, serviceManagersRight } from './preconditions.ts'
import { type EtcdHost, runScript } from '../../access/host/etcd-host.ts'
import { durableFunctions } from '../../../host/files/shell-functions.ts'

export const bootstrapStop = defineAction({
  name: 'etcd.bootstrap.stop',
  title: 'roll back a new cluster',
  doc: 'Reverts etcd.bootstrap.start: stops the members that this run started without data, fences them and moves their data directories aside. Does not touch other hosts.',
  effect: 'change',
  needs: ['host', 'process'],
  subject: ['cluster'],
  input: z.strictObject({ cluster: z.string().describe('The cluster that this run started creating') }),
  output: z.strictObject({
    setAside: z.record(z.string(), z.string()).describe('New paths of the data directories, by host'),
  }),
  example: { cluster: 'demo' },
  timeoutMs: 240_000,
  preconditions: [neverWritten, serviceManagersRight, forEveryMember(movable)],
  predict: (_asked, model) => model.members.reduce((next, { host }) => memberStopped(next, host), model),
  run: async ({ cluster }, context) => {
    const hosts = await findBegunHosts(cluster, context)
    const paths = await waitForAll(hosts.map(async (host) => [host.name, await takeBack(host)] as const))
    return { setAside: Object.fromEntries(paths) }
  },
})

async function takeBack(host: EtcdHost): Promise<string> {
  const { name, remote, layout, context } = host
  const { stop, disable } = serviceManager(layout.service)
  const signal = { signal: context.signal }
  await remote.job(jobKey(context, 'stop'), { argv: stop }, signal)
  const running = whyNotStopped(await readServiceFacts(remote, layout))
  if (running !== '')
    throw new ActionError(
      `etcd on ${name} was stopped, but ${running}. Find out what is running there and stop it, then retry.`,
    )
  await remote.job(jobKey(context, 'fence'), { argv: disable }, signal)
  const words = ['aside', setAsideScript, startMarkerPath(host), ...setAsideWords(layout, context.run, '')]
  return (await runScript(host, asideScript, words, { part: 'aside' })).stdout.trim()
}

/**
 * Arguments: `setAsideScript`, the `startMarkerPath` file, then the arguments for `setAsideScript`. Skips an empty data
 * directory.
 */
const asideScript = String.raw`${entryFunctions}${durableFunctions}
script=$1; mark=$2; shift 2
if holds_data "$1"; then sh -c "$script" aside "$@" || exit $?; fi
remove_entry "$mark"
`
