import { randomUUID } from 'node:crypto'
import { accessSync, constants, existsSync } from 'node:fs'
import { dirname } from 'node:path'
import { errorCodeOf } from '../../dsl/util/text.ts'
import type { Channels, NoticeChannel } from '../../worker/notifications/channels.ts'
import { notifyChannels } from '../../worker/notifications/notify.ts'
import { type DoctorFinding, findingsOf } from './finding.ts'

const { ok, warning, problem, unknown } = findingsOf('notices')

/** `sender` is set if each channel is to get a test notice. */
export async function checkNotices(
  channels: Channels,
  sender: string | undefined,
): Promise<readonly DoctorFinding[]> {
  const all = Object.entries(channels)
  if (all.length === 0) return [warning('Nobody is told when a run waits or fails.', 'Set QUORATE_NOTIFY.')]
  const unheard = (['waiting', 'failed'] as const)
    .filter((event) => all.every(([, { events }]) => !events.includes(event)))
    .map((event) => warning(`No channel gets the event "${event}".`, 'Add it to the events of a channel.'))
  if (sender === undefined) return [...all.map(([name, channel]) => lookAt(name, channel)), ...unheard]
  const run = { id: 'quorate-doctor', key: randomUUID(), runbook: 'doctor', hash: '' }
  const text = `${sender} tests this channel with quorate doctor. Nothing is wrong.`
  const { told, failed } = await notifyChannels(
    { run, step: 'test', text, to: Object.keys(channels) },
    async () => channels,
  )
  return [
    ...told.map((name) => ok(`${name} took a test notice.`)),
    ...failed.map(({ channel, reason }) =>
      problem(
        `${channel} did not take a test notice: ${reason}.`,
        'Check its address and key, and the way from here to it.',
      ),
    ),
    ...unheard,
  ]
}

function lookAt(name: string, { url }: NoticeChannel): DoctorFinding {
  if (!url.startsWith('file:'))
    return unknown(
      `Whether ${name} takes notices: none was sent.`,
      '`quorate doctor --notify` sends one to each channel.',
    )
  const file = url.slice('file:'.length)
  try {
    accessSync(existsSync(file) ? file : dirname(file), constants.W_OK)
    return ok(`${name} can be written: ${file}.`)
  } catch (error) {
    return problem(
      `${name} cannot be written: ${file} (${errorCodeOf(error)}).`,
      "Make its directory, for the worker's user.",
    )
  }
}
