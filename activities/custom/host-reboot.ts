import { readFile, readlink } from 'node:fs/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { z } from 'zod'
import { elapsed } from '../../dsl/util/duration.ts'
import { messageOf } from '../../dsl/util/text.ts'
import { type Answer, no, unknown, yes } from '../common/answer.ts'
import { ActionError, RefusedError, UnknownOutcomeError } from '../common/failure.ts'
import { hostNamed } from '../common/look-up.ts'
import { type ActionContext, defineAction, type Precondition } from '../engine/action/action.ts'
import { jobKey } from '../engine/action/job-key.ts'
import { forgetJob } from '../host/ssh/forget-job.ts'
import { attachToJob, JobFailed, jobPath } from '../host/ssh/job.ts'
import { type RemoteHost, whyFailed } from '../host/ssh/remote-host.ts'
import { overSsh } from '../host/ssh/streams.ts'
import { disruptInput } from './command-input.ts'

/** Linux generates a new ID at each boot, as does systemd-nspawn for a container. Source: random(4). */
const bootIdFile = '/proc/sys/kernel/random/boot_id'

const rebootable: Precondition<{ readonly host: string }> = {
  name: 'host-rebootable',
  requires:
    'The host runs Linux, has at most one member and does not run the worker, directly or in a container.',
  inputs: ['host'],
  async check({ host }, context) {
    const { hosts, clusters } = context.inventory
    const { address, ssh } = hostNamed(context.inventory, host)
    const members = Object.values(clusters).flatMap(({ name, members: all }) =>
      Object.entries(all).flatMap(([member, on]) =>
        hosts[on]?.address === address && hosts[on].ssh.port === ssh.port && hosts[on].ssh.via === ssh.via
          ? [`${member} of ${name}`]
          : [],
      ),
    )
    if (members.length > 1)
      return no(
        `${host} runs ${members.join(' and ')}. A reboot would stop them all, and the guard can check only one.`,
      )
    const { now } = await readBoots(context.host(host), context)
    if (now === '') return no(`${host} has no ${bootIdFile}, so a reboot could not be detected.`)
    return isAnotherMachine(context.host(host), now)
  },
}

/**
 * Checks that the worker would survive a reboot of the host. Addresses prove nothing behind NAT or a tunnel, and cloned
 * machines share /etc/machine-id. Docker and Kubernetes containers see the boot ID of their host.
 */
async function isAnotherMachine(host: RemoteHost, bootId: string): Promise<Answer> {
  // The host runs Linux, so it is not this machine.
  if (process.platform !== 'linux') return yes
  const advice = 'Run this from another machine, or reboot the host yourself.'
  const own = (await readFile(bootIdFile, 'utf8').catch(() => '')).trim()
  if (own === '')
    return unknown(
      `The worker cannot read ${bootIdFile}, so ${host.name} might be its own machine. ${advice}`,
    )
  const refusal = no(`${host.name} is the worker's own machine, which Quorate does not reboot. ${advice}`)
  if (own === bootId) return refusal
  const namespace = await readlink('/proc/self/ns/pid').catch(() => '')
  const argv = ['sh', '-c', containerScript, 'containers', own, namespace]
  const exited = await host.exec({ reads: true, privileged: true, argv })
  if (exited.code !== 0)
    return unknown(
      `Could not check whether the worker runs in a container on ${host.name}: ${whyFailed(exited)}.`,
    )
  return exited.stdout.trim() === own ? refusal : yes
}

/**
 * Prints the given boot ID if any process sees it. System containers (systemd-nspawn, LXC) mount an ID of their own,
 * which the host can read through /proc/PID/root. Skips processes that are known to be outside the worker's PID
 * namespace: if the host is itself such a container, its pods see the ID of the machine around it.
 * Source: proc_pid_root(5), namespaces(7).
 */
const containerScript = `for root in /proc/[0-9]*/root; do
  file=$root${bootIdFile}
  [ -f "$file" ] && read -r id <"$file" && [ "$id" = "$1" ] || continue
  [ -n "$2" ] && namespace=$(readlink "\${root%root}ns/pid") && [ "$namespace" != "$2" ] && continue
  [ -f "$file" ] && echo "$1" && break # The process may have exited.
done 2>/dev/null
exit 0`

export const hostReboot = defineAction({
  name: 'host.reboot',
  title: 'reboot the host and wait until it is back',
  doc: 'Reboots a host and waits until it accepts SSH logins and reports a new boot ID. The host is rebooted only once, even if the worker fails during the step. If the host belongs to a cluster, only a run on that cluster can reboot the host. The guard first checks that the cluster maintains quorum without the member on that host. Services may still be starting afterwards, so add a gate.',
  effect: 'disrupt',
  needs: ['host'],
  subject: ['host', 'cluster'],
  input: z.strictObject({
    host: z.string().describe('The host'),
    ...disruptInput,
    run: z.array(z.string()).min(1).default(['reboot']).describe('The reboot command and its arguments'),
  }),
  output: z.strictObject({ bootId: z.string().describe('The boot ID after the reboot') }),
  example: { cluster: 'demo', host: 'host-1' },
  timeoutMs: 20 * 60_000,
  oneChange: true,
  preconditions: [rebootable],
  disrupts: ({ cluster, host, alone }) => (cluster ? { cluster, host, alone } : undefined),
  probe: async ({ host, run }, context) => {
    const remote = context.host(host)
    // A previous worker may have died while the host was down.
    const { before, now } = await (context.isRepeated
      ? awaitBoots(remote, context, (boots) => boots.before !== '' || !boots.mayBeUnmounted)
      : readBoots(remote, context))
    if (before === '') return undefined
    if (now !== '' && now !== before) return { bootId: now }
    if (!context.isRepeated) return undefined
    // A host that is shutting down still answers for a while, but the checks that precede a reboot would fail.
    const job = attachToJob(overSsh(remote), jobKey(context), { signal: context.signal })
    const code = (await job.catch(unlessShutDown))?.code ?? 0
    return code === 0 || code > 128 ? awaitReboot(remote, before, run, context) : undefined
  },
  run: async ({ host, run }, context) => {
    const remote = context.host(host)
    const { before, now } = await readBoots(remote, context)
    if (before === '' && now === '')
      throw new ActionError(
        `Could not read ${bootIdFile} on ${host}, so it was not rebooted. Retry the step.`,
      )
    const argv = ['sh', '-c', rebootScript, 'reboot', noteOf(remote, context), ...run]
    await remote.job(jobKey(context), { argv, shown: run }, { signal: context.signal }).catch(unlessShutDown)
    // During planning, there is no reboot to wait for.
    return remote.readFrom ? { bootId: '' } : awaitReboot(remote, before || now, run, context)
  },
})

/** Rethrows an error, unless the shutdown may have killed the job or closed the connection. */
function unlessShutDown(error: unknown): undefined {
  if (!(error instanceof UnknownOutcomeError || (error instanceof JobFailed && error.code > 128))) throw error
}

/** Does not rely on the saved boot ID, because a shutdown unmounts the work directory before it ends SSH sessions. */
async function awaitReboot(host: RemoteHost, old: string, run: readonly string[], context: ActionContext) {
  const isNew = ({ now }: Boots) => now !== '' && now !== old
  const boots = await awaitBoots(host, context, isNew)
  if (isNew(boots)) return { bootId: boots.now }
  await forgetJob(host, jobKey(context))
  throw new ActionError(
    `${host.name} has not rebooted. Check that "${run.join(' ')}" reboots it, then retry.`,
  )
}

/** Arguments: the file in which to save the current boot ID, then the command. */
const rebootScript = `cat ${bootIdFile} >"$1" && sync && shift && exec "$@"`

const noteOf = (host: RemoteHost, context: ActionContext): string => `${jobPath(host, jobKey(context))}/boot`

/**
 * Reads the saved and current boot IDs. `before` is "" until the step has started on the host. /run/nologin exists
 * while systemd mounts or unmounts file systems. Source: systemd-user-sessions.service(8).
 */
async function readBoots(host: RemoteHost, context: ActionContext) {
  const script = `echo "$(cat "$1" 2>/dev/null) $(cat ${bootIdFile} 2>/dev/null)" $(ls /run/nologin 2>/dev/null)`
  const argv = ['sh', '-c', script, 'boot', noteOf(host, context)]
  const exited = await host.exec({ reads: true, privileged: true, argv })
  if (exited.code !== 0)
    throw new ActionError(`Could not read the boot ID of ${host.name}: ${whyFailed(exited)}.`)
  const [before = '', now = '', noLogin] = exited.stdout.trimEnd().split(' ')
  return { before, now, mayBeUnmounted: noLogin !== undefined }
}

type Boots = Awaited<ReturnType<typeof readBoots>>

/** Polls the boot IDs until `isFinal` accepts them. Returns the last result if the step is about to time out. */
async function awaitBoots(
  host: RemoteHost,
  context: ActionContext,
  isFinal: (boots: Boots) => boolean,
): Promise<Boots> {
  const patienceMs = context.timeoutMs * 0.8
  for (const untilMs = Date.now() + patienceMs; ; await sleep(2000, undefined, { signal: context.signal })) {
    try {
      const boots = await readBoots(host, context)
      if (isFinal(boots) || Date.now() > untilMs) return boots
      context.progress({ text: `${host.name} is still up` })
    } catch (error) {
      if (error instanceof RefusedError || context.signal.aborted) throw error
      if (Date.now() > untilMs)
        throw new UnknownOutcomeError(
          `${host.name} did not come back within ${elapsed(patienceMs)}: ${messageOf(error)} Check its console. Once it is back, retry the step; it will not reboot the host again.`,
        )
      context.progress({ text: `waiting for ${host.name} to come back` })
    }
  }
}
