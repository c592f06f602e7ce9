import { setTimeout as sleep } from 'node:timers/promises'
import { oneLine } from '../../../../dsl/util/text.ts'
import { attempt } from '../../../common/failure.ts'
import { readMounts, pathOnHost } from '../../config/files/mounts.ts'
import { readWrittenSettings } from '../../config/files/settings-on-host.ts'
import {
  hasFailed,
  unknownExit,
  judgeLog,
  type LastStart,
  messageIn,
} from '../../access/managers/exit-cause.ts'
import { readLastStart, readLastStartIn } from '../../access/managers/last-start.ts'
import { readServiceState } from '../../access/managers/manager.ts'
import { logOf } from '../../access/host/names.ts'
import { jobsDirectory } from '../../../host/ssh/job.ts'
import { setAsideMs } from './moves.ts'
import type { ObservedHost } from './observation.ts'
import type { EtcdHost } from '../../access/host/etcd-host.ts'
import { bytesText } from '../../../../dsl/util/duration.ts'
import { systemdUnitOf } from '../../access/managers/systemd.ts'

/** Determines how the etcd of an unresponsive member exited, and whether it is in a crash loop. */
export async function examineLastExit(target: EtcdHost, before: ObservedHost): Promise<ObservedHost> {
  const { remote: host, layout, context } = target
  let { service, lastStart } = before
  // A service manager reports "running" between two crashes.
  for (let again = 0; again < 3 && service === 'running' && !hasFailed(lastStart); again++) {
    await sleep(1000, undefined, { signal: context.signal })
    service = await readServiceState(host, layout)
    lastStart = await readLastStart(host, layout.service)
  }
  // The state and the log are read at different moments, so the log may end in a start that is about to fail.
  if (service === 'stopped' && lastStart.cause === 'noEnd')
    lastStart = await readLastStart(host, layout.service)
  if (service === 'restarting')
    for (let again = 0; again < 3 && lastStart.cause === 'noEnd'; again++) {
      await sleep(1000, undefined, { signal: context.signal })
      lastStart = await readLastStart(host, layout.service)
    }
  if (service === 'running' && hasFailed(lastStart)) service = 'restarting'
  if (service !== 'running' && ['unknown', 'noEnd', 'fatal'].includes(lastStart.cause))
    lastStart = (await inOwnFile(target)) ?? lastStart
  if (service !== 'running' && !hasFailed(lastStart)) lastStart = (await failedStart(target)) ?? lastStart
  if (lastStart.cause === 'outOfMemory') lastStart = await withMemoryLimit(target, lastStart)
  const isOfFormerData = before.copies.some(({ path }) => Date.parse(lastStart.at) < (setAsideMs(path) ?? 0))
  if (service === 'stopped' && before.data === 'there' && lastStart.remedy === 'replace' && isOfFormerData)
    lastStart = unknownExit('It has not been started since its data was replaced.')
  return { ...before, service, lastStart }
}

/** Names the unit's memory limit, if it has one. Source: systemd.resource-control(5), MemoryMax and MemoryLimit. */
async function withMemoryLimit({ remote, layout }: EtcdHost, exit: LastStart): Promise<LastStart> {
  const unit = systemdUnitOf(layout.service)
  if (unit === undefined) return exit
  const argv = ['systemctl', 'show', '--property=MemoryMax,MemoryLimit', unit]
  const [, name, bytes] = /^(\w+)=(\d{1,15})$/m.exec((await remote.exec({ reads: true, argv })).stdout) ?? []
  if (name === undefined) return exit
  return {
    ...exit,
    text: `${exit.text} ${unit} has ${name} set to ${bytesText(Number(bytes))}. Raise that limit.`,
  }
}

/** Reads the file in `log-outputs`. With that setting, the service manager sees none of etcd's log lines. */
async function inOwnFile({ remote: host, layout }: EtcdHost): Promise<LastStart | undefined> {
  const settings = await attempt(() => readWrittenSettings(host, layout))
  const outputs = 'value' in settings ? (settings.value?.get('log-outputs') ?? '') : ''
  const file = outputs.split(',').find((output) => output.startsWith('/'))
  if (file === undefined) return undefined
  const found = await readLastStartIn(host, pathOnHost(await readMounts(host, layout), file))
  return hasFailed(found) ? found : undefined
}

/**
 * Returns the failure of the last etcd-start-members run on a host, unless etcd has run since. Without this check, a
 * start that fails without logging an error would be recommended again and again.
 */
export async function failedStart({ remote: host, layout }: EtcdHost): Promise<LastStart | undefined> {
  const step = `members[${host.name}]/start`.replace(/[^A-Za-z0-9._-]/g, '_')
  const argv = ['sh', '-c', failedScript, 'failed', jobsDirectory(host), step, logOf(layout)]
  const { code, stdout } = await host.exec({ reads: true, argv, privileged: true, prints: 'data' })
  if (code !== 0) return undefined
  const found = judgeLog(stdout)
  if (hasFailed(found)) return { ...found, repeated: true }
  const line = oneLine(messageIn(stdout.trim().split('\n').at(-1) ?? ''), 300)
  const text = `Its last start failed: "${line}".`
  return { cause: 'fatal', remedy: 'unknown', repeated: true, line, at: '', text }
}

/** Prints the stderr of a step's latest attempt if it failed. Arguments: jobs directory, step, WAL directory. */
const failedScript = String.raw`
code=$(ls -t "$1"/*."$2".*/*/code 2>/dev/null | head -n 1)
[ -n "$code" ] && read -r status _ <"$code" && [ "$status" != 0 ] || exit 1
[ -z "$(find "$3" -name '*.wal' -newer "$code" 2>/dev/null)" ] || exit 1
tail -n 60 "$(dirname "$code")/err" | cut -c 1-1000
`
