import { randomUUID } from 'node:crypto'
import { accessSync, constants, existsSync } from 'node:fs'
import { dirname } from 'node:path'
import { errorCodeOf } from '../../dsl/util/text.ts'
import type { Channels, NoticeChannel } from '../../worker/notifications/channels.ts'
import { notifyChannels } from '../../worker/notifications/notify.ts'
import { type DoctorFinding, findingsOf } from './finding.ts'

const { ok, warning, problem, unknown } = findingsOf('notices')

/** Checks the notification channels. If `sender` is set, sends a test notification to each. */
export async function checkNotifications(
  channels: Channels,
  sender: string | undefined,
): Promise<readonly DoctorFinding[]> {
  const all = Object.entries(channels)
  if (all.length === 0)
    return [
      warning('No one is notified when a run fails or is waiting for a decision.', 'Set QUORATE_NOTIFY.'),
    ]
  const unheard = (['waiting', 'failed'] as const)
    .filter((event) => all.every(([, { events }]) => !events.includes(event)))
    .map((event) => warning(`No channel receives the "${event}" event.`, "Add it to a channel's events."))
  if (sender === undefined) return [...all.map(([name, channel]) => lookAt(name, channel)), ...unheard]
  const run = { id: 'quorate-doctor', key: randomUUID(), runbook: 'doctor', hash: '' }
  const text = `${sender} is testing this channel with quorate doctor. No action is needed.`
  const { told, failed } = await notifyChannels(
    { run, step: 'test', text, to: Object.keys(channels) },
    async () => channels,
  )
  return [
    ...told.map((name) => ok(`${name} accepted a test notification.`)),
    ...failed.map(({ channel, reason }) =>
      problem(
        `Could not send a test notification to ${channel}: ${reason}.`,
        'Check its address and key, and that it is reachable from this machine.',
      ),
    ),
    ...unheard,
  ]
}

function lookAt(name: string, { url }: NoticeChannel): DoctorFinding {
  if (!url.startsWith('file:'))
    return unknown(
      `${name} was not tested because no notification was sent.`,
      'Run `quorate doctor --notify` to send one to each channel.',
    )
  const file = url.slice('file:'.length)
  try {
    accessSync(existsSync(file) ? file : dirname(file), constants.W_OK)
    return ok(`${name} is writable: ${file}.`)
  } catch (error) {
    return problem(
      `${name} is not writable: ${file} (${errorCodeOf(error)}).`,
      "Create its directory and make it writable by the worker's user.",
    )
  }
}
