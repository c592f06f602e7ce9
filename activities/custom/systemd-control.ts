import { ActionError, attempt } from '../common/failure.ts'
import { redactedEnd } from '../common/redact/secrets.ts'
import { inShell, shellScript } from '../common/shell-script.ts'
import type { ActionContext } from '../engine/action/action.ts'
import { jobKey } from '../engine/action/job-key.ts'
import { attachToJob, JobFailed } from '../host/ssh/job.ts'
import { type Exited, type RemoteHost, whyFailed } from '../host/ssh/remote-host.ts'
import { overSsh } from '../host/ssh/streams.ts'
import { isUnitStopped, journalScript, readUnitState, type UnitState } from '../host/systemd/unit.ts'
import type { UnitAddress } from './systemd-preconditions.ts'

/** Changes a systemd unit in a remote job, so that each step does it only once. */

export type UnitVerb = 'start' | 'stop' | 'restart' | 'reload' | 'enable' | 'disable'

interface UnitChange {
  readonly changed: boolean
}

/**
 * Returns the outcome if the step has nothing left to do. After a worker has died, it waits for that worker's job:
 * the guard would otherwise judge a cluster that is still recovering from this very step.
 */
export async function findUnitChange(
  verb: UnitVerb,
  { host, unit }: UnitAddress,
  context: ActionContext,
): Promise<UnitChange | undefined> {
  const remote = context.host(host)
  const { signal } = context
  const earlier = context.isRepeated
    ? await attachToJob(overSsh(remote), jobKey(context), { signal })
    : undefined
  if (earlier) return earlier.code === 0 ? changeIn(verb, earlier) : undefined
  const isReached = goals[verb]
  const state = isReached && (await readUnitState(remote, unit))
  return state && state.load !== 'not-found' && isReached(state) ? { changed: false } : undefined
}

/** A start always runs, because a unit may be active only between two crashes. */
const goals: Readonly<Partial<Record<UnitVerb, (state: UnitState) => boolean>>> = {
  stop: isUnitStopped,
  enable: ({ enablement }) => enablement === 'enabled',
  disable: ({ enablement }) => enablement === 'disabled' || enablement === 'masked',
}

/** Throws `ActionError` with the unit's journal if the change fails, or the unit does not stay active for `stableMs`. */
export async function changeUnit(
  verb: UnitVerb,
  { host, unit, stableMs }: UnitAddress & { readonly stableMs: number },
  context: ActionContext,
): Promise<UnitChange> {
  const remote = context.host(host)
  const isAtBoot = verb === 'enable' || verb === 'disable'
  const argv = isAtBoot
    ? inShell('unit', enableScript, unit, verb)
    : inShell('unit', controlScript, unit, verb, 1 + Math.ceil(stableMs / pollMs))
  const command = { argv, shown: ['systemctl', verb, unit] }
  try {
    return changeIn(verb, await remote.job(jobKey(context), command, { signal: context.signal }))
  } catch (error) {
    if (!(error instanceof JobFailed)) throw error
    const journal = isAtBoot ? '' : await journalSince(remote, unit, error.printed)
    const reason = (error.said || `exit code ${error.code}`).replace(/\.$/, '')
    throw new ActionError(`Could not ${verb} ${unit} on ${host}: ${reason}.${journal}`, { cause: error })
  }
}

/** The pause of `await_steady` in start-functions.sh. */
const pollMs = 200

const changeIn = (verb: UnitVerb, job: Exited): UnitChange => ({
  changed: verb !== 'start' || !job.stdout.includes(' active\n'),
})

/** Returns the end of what the unit has logged since a failed job began, as the last part of a message. */
async function journalSince(host: RemoteHost, unit: string, job: Exited): Promise<string> {
  const since = /^\d+(?:\.\d{1,6})?/.exec(job.stdout)?.[0]
  if (since === undefined) return ''
  const argv = inShell('journal', journalScript, unit, journalLines, '', since, '')
  const read = await attempt(() => host.exec({ argv, reads: true, privileged: true }))
  if ('why' in read || read.value.code !== 0)
    return ` Its journal could not be read: ${'why' in read ? read.why : whyFailed(read.value)}`
  const text = redactedEnd(read.value.stdout.trim(), journalCharacters)
  return text === ''
    ? ' It has logged nothing to the journal.'
    : ` Its journal ends with:\n${text}\nFor more, run "journalctl --unit ${unit}" on ${host.name}.`
}

const [journalLines, journalCharacters] = [30, 3000]

const controlScript = shellScript('host/systemd/control.sh')
const enableScript = shellScript('host/systemd/set-enabled.sh')
