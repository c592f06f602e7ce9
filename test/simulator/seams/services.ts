import { ActionError } from '../../../activities/common/failure.ts'
import { jobKey } from '../../../activities/engine/action/job-key.ts'
import { whileListening } from '../../../activities/etcd/access/host/listener.ts'
import { exitCauses } from '../../../activities/etcd/access/managers/known-exits.ts'
import { stageOn } from '../../../activities/etcd/config/binaries/stage.ts'
import { switchPrograms } from '../../../activities/etcd/config/binaries/switch.ts'
import { switchService } from '../../../activities/etcd/operations/service/actions.ts'
import { startEtcd } from '../../../activities/etcd/operations/service/start.ts'
import { stopEtcd } from '../../../activities/etcd/operations/service/stopping.ts'
import { forgetJob } from '../../../activities/host/ssh/forget-job.ts'
import { hasJob } from '../../../activities/host/ssh/has-job.ts'
import { nowMs } from '../clock.ts'
import { startService, stopService } from '../world/service.ts'
import { listening, stopNote } from './reads.ts'
import { change, changeOnce, logIn, standIn } from './stand-in.ts'

/** Starts, stops, fences and binaries. The actions around them, with their checks, are the product's. */

standIn(hasJob, async (remote, key) => logIn(remote).notes.has(key))

standIn(forgetJob, async (remote, key) => void logIn(remote).notes.delete(key))

standIn(stopEtcd, async (target, { identity }) =>
  changeOnce(target, (host) => {
    stopService(host)
    if (identity) host.notes.set('stopped', stopNote(target.context.run.key, host.data))
  }),
)

standIn(startEtcd, async (context, { host: remote, part, first, hasData }) => {
  const isRestart = first !== undefined && hasData && context.step.includes('restart')
  const wasRunning = changeOnce(
    { remote, context },
    (host) => {
      if (isRestart) stopService(host)
      const before = host.process
      startService(host)
      return before !== undefined
    },
    part,
  )
  const host = logIn(remote)
  if (host.process) return { proven: true, ...(wasRunning && { wasRunning }) }
  host.notes.delete(jobKey(context, part))
  if (context.run.runbook === 'etcd-start-members') host.notes.set('failed start', stopNote('', host.data))
  throw new ActionError(`etcd did not start on ${host.name}. ${exitCauses[host.lastExit].text}`)
})

standIn(switchService, async (target, to) =>
  changeOnce(target, (host) => {
    host.isEnabled = to === 'enable'
    host.fence = host.isEnabled ? undefined : { run: target.context.run.id, atMs: nowMs() }
    // The fence also ends a crash loop.
    if (host.fence && !host.process) host.isStarted = false
    return { enabled: host.isEnabled }
  }),
)

standIn(whileListening, async ({ name, remote }, _port, use) => {
  logIn(remote)
  listening.add(name)
  return use().finally(() => listening.delete(name))
})

standIn(stageOn, async ({ remote, version }) => {
  change(remote, ({ staged }) => staged.add(version))
  return { programs: {}, uploaded: true }
})

standIn(switchPrograms, async (target, version) =>
  changeOnce(target, (host) => {
    const former = `${target.context.run.key} binaries`
    if (!host.notes.has(former)) host.notes.set(former, host.installed)
    host.installed = version
  }),
)
