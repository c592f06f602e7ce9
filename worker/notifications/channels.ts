import { dirname, resolve } from 'node:path'
import { z } from 'zod'
import { InputError } from '../../activities/common/failure.ts'
import { fits } from '../../dsl/util/wildcard.ts'
import { mapValues } from '../../dsl/util/json.ts'
import { checkShape } from '../../dsl/yaml/check-shape.ts'
import { readYaml } from '../../dsl/yaml/read-yaml.ts'
import type { NoticeEvent } from '../../workflows/contract/notices.ts'
import type { NoticeFormat } from './notice-formats.ts'
import { readSettingsFile } from '../settings/settings-file.ts'
import type { Checked } from '../../dsl/yaml/problem.ts'

/** A notification receiver. Notifications are posted to `http:` and `https:` URLs, or appended to `file:PATH`. */
export interface NoticeChannel {
  readonly url: string
  readonly format: NoticeFormat
  readonly events: readonly NoticeEvent[]
  /** Names or patterns. Default: all clusters. */
  readonly clusters?: readonly string[] | undefined
  /** The integration key for PagerDuty: `env:NAME` or `file:PATH`. */
  readonly key?: string | undefined
}

export type Channels = Readonly<Record<string, NoticeChannel>>

export const wants = (
  { events, clusters }: NoticeChannel,
  event: NoticeEvent,
  cluster: string | undefined,
): boolean =>
  events.includes(event) &&
  (clusters === undefined || cluster === undefined || clusters.some((one) => fits(one, cluster)))

/** True if a channel pages on failure. Such a channel is also notified when the problem is resolved. */
export const pagesOnFailure = ({ format, events }: NoticeChannel): boolean =>
  format === 'pagerduty' && events.includes('failed')

const isAddress = (text: string): boolean =>
  /^file:.+$/i.test(text) || (/^https?:\/\/\S+$/i.test(text) && URL.canParse(text))

const addressSchema = z.string().refine(isAddress, {
  error: 'A channel must be a URL: https://…, http://… or file:PATH.',
})
const nameSchema = z.string().regex(/^[A-Za-z][A-Za-z0-9_.-]*$/, {
  error: 'A name must start with a letter and contain only letters, digits, ".", "_" and "-".',
})
const chatFormats = ['quorate', 'slack', 'mattermost', 'teams', 'discord'] as const
const channelSchema = z
  .strictObject({
    url: addressSchema,
    format: z.enum([...chatFormats, 'pagerduty']).default('quorate'),
    events: z.array(z.enum(['step', 'waiting', 'reminder', 'answered', 'failed', 'done'])).optional(),
    clusters: z.union([z.string(), z.array(z.string()).min(1)]).optional(),
    key: z
      .string()
      .regex(/^(env|file):./, { error: 'Specify the key as env:NAME or file:PATH.' })
      .optional(),
  })
  .refine(({ format, key }) => (format === 'pagerduty') === (key !== undefined), {
    error: 'The pagerduty format requires the integration key in "key". Other formats do not accept a key.',
  })
const fileSchema = z.strictObject({
  channels: z
    .record(nameSchema, z.union([addressSchema, channelSchema]))
    .describe('Notification channels, keyed by the name used in `to`.'),
})

type Written = z.output<typeof fileSchema>['channels']

/**
 * Parses `QUORATE_NOTIFY`: either space-separated URLs with optional names and formats (`oncall=slack:https://…`), or
 * the path of a YAML or JSON file with `channels`. Throws `InputError`.
 */
export async function readChannels(setting: string | undefined, directory: string): Promise<Channels> {
  if (setting === undefined) return {}
  const words = setting.split(/\s+/).filter((word) => word !== '')
  if (words.every((word) => channelPattern.test(word))) return completed(fromList(words), directory)
  const file = resolve(directory, setting)
  const advice = 'set QUORATE_NOTIFY to a file with "channels", or to URLs such as https://HOST/PATH.'
  const { channels } = readSettingsFile('The channel file', file, advice, readChannelFile)
  return completed(channels, dirname(file))
}

const channelPattern =
  /^(?:([A-Za-z][A-Za-z0-9_.-]*)=)?(?:(slack|mattermost|teams|discord):)?((?:https?:\/\/|file:).+)$/i

function fromList(words: readonly string[]): Written {
  const channels: Written = {}
  for (const word of words) {
    const [, given, prefix = '', address = ''] = channelPattern.exec(word) ?? []
    if (!isAddress(address))
      throw new InputError('QUORATE_NOTIFY contains an invalid URL. Use https://HOST/PATH.')
    const name = given ?? (/^file:/i.test(address) ? 'file' : new URL(address).hostname)
    if (Object.hasOwn(channels, name))
      throw new InputError(
        `QUORATE_NOTIFY has two channels named "${name}". Give them distinct names, as in ops=https://….`,
      )
    const format = chatFormats.find((one) => one === prefix.toLowerCase()) ?? 'quorate'
    channels[name] = { url: address, format }
  }
  return channels
}

export function readChannelFile(file: string, text: string): Checked<z.output<typeof fileSchema>> {
  const yaml = readYaml(file, text)
  return yaml.ok ? checkShape(yaml.value.source, yaml.value.root, fileSchema, 'the file') : yaml
}

/** Fills in the defaults. Paths are relative to `directory`. */
const completed = (channels: Written, directory: string): Channels =>
  mapValues(channels, (written): NoticeChannel => {
    const { url, format, events, clusters, key } =
      typeof written === 'string' ? channelSchema.parse({ url: written }) : written
    const pages = format === 'pagerduty'
    const chosen = events ?? [...(pages ? [] : (['step'] as const)), 'waiting', 'reminder', 'failed']
    return {
      url: absolute(url, directory),
      format,
      // The `answered` event resolves the alert.
      events:
        pages && (chosen.includes('waiting') || chosen.includes('reminder'))
          ? [...chosen, 'answered']
          : chosen,
      clusters: clusters === undefined ? undefined : [clusters].flat(),
      key: key && absolute(key, directory),
    }
  })

/** Lowercases the scheme and makes a `file:` path absolute. */
function absolute(written: string, directory: string): string {
  const address = written.replace(/^[a-z]+:/i, (scheme) => scheme.toLowerCase())
  const path = address.replace(/^file:(\/\/)?/, '')
  return path === address ? address : `file:${resolve(directory, path)}`
}
