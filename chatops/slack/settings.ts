import { Misconfigured } from '../core/platform.ts'
import { type ChatVariables, readAll, type ReadText, safeAddress, secret, words } from '../core/settings.ts'

/** The Slack app, and the channels it serves. */
export interface SlackSettings {
  readonly botToken: string
  readonly way: SocketWay | HttpWay
  /** Ids: `C0123ABCD`. */
  readonly channels: readonly string[]
  /** The address of the Web API, with a slash at the end. */
  readonly apiUrl: string
}

/** Socket Mode: the bot connects to Slack, so it needs no open port. */
export interface SocketWay {
  readonly kind: 'socket'
  readonly appToken: string
}

/** Slack sends signed HTTP requests to the bot, through a proxy that terminates TLS. */
export interface HttpWay {
  readonly kind: 'http'
  readonly signingSecret: string
  readonly host: string
  readonly port: number
}

/**
 * Reads `QUORATE_SLACK_…`. Each secret may be in a file that `…_FILE` names. Throws `Misconfigured` with a line for
 * each invalid setting.
 */
export const readSlackSettings = (environment: ChatVariables, read: ReadText): SlackSettings =>
  readAll({
    botToken: () => readBotToken(environment, read),
    way: () => readWay(environment, read),
    channels: () => readChannels(environment),
    apiUrl: () => readApiUrl(environment),
  })

function readBotToken(environment: ChatVariables, read: ReadText): string {
  const token = secret(environment, 'QUORATE_SLACK_BOT_TOKEN', read)
  if (token?.startsWith('xoxb-')) return token
  throw new Misconfigured(
    `QUORATE_SLACK_BOT_TOKEN ${token === undefined ? 'is not set' : 'is not a bot token'}: set it to the token that begins with xoxb-, from OAuth & Permissions of the Slack app.`,
  )
}

function readWay(environment: ChatVariables, read: ReadText): SocketWay | HttpWay {
  const appToken = secret(environment, 'QUORATE_SLACK_APP_TOKEN', read)
  const signingSecret = secret(environment, 'QUORATE_SLACK_SIGNING_SECRET', read)
  if (appToken !== undefined && signingSecret !== undefined)
    throw new Misconfigured(
      'QUORATE_SLACK_APP_TOKEN (Socket Mode) and QUORATE_SLACK_SIGNING_SECRET (HTTP) are both set: remove one of them.',
    )
  if (signingSecret !== undefined)
    return { kind: 'http', signingSecret, ...readListen(environment['QUORATE_SLACK_LISTEN']) }
  if (appToken?.startsWith('xapp-')) return { kind: 'socket', appToken }
  if (appToken !== undefined)
    throw new Misconfigured(
      'QUORATE_SLACK_APP_TOKEN is not an app-level token: set it to the token that begins with xapp-, from Basic Information of the Slack app.',
    )
  throw new Misconfigured(
    'Neither QUORATE_SLACK_APP_TOKEN (Socket Mode) nor QUORATE_SLACK_SIGNING_SECRET (HTTP) is set: set one of them.',
  )
}

function readListen(setting: string | undefined): { readonly host: string; readonly port: number } {
  const [, host, port] = /^(?:\[([\da-f:]+)\]|[^:\s]+):(\d{1,5})$/i.exec(setting ?? '') ?? []
  if (setting !== undefined && port !== undefined && Number(port) <= 65_535)
    return { host: host ?? setting.slice(0, setting.lastIndexOf(':')), port: Number(port) }
  throw new Misconfigured(
    `QUORATE_SLACK_LISTEN ${setting === undefined ? 'is not set' : 'is not an address'}: set it to the address and port for Slack's requests, such as 127.0.0.1:3000.`,
  )
}

function readChannels({ QUORATE_SLACK_CHANNELS: setting }: ChatVariables): readonly string[] {
  const channels = words(setting)
  if (channels.length === 0)
    throw new Misconfigured(
      'QUORATE_SLACK_CHANNELS is not set: list the ids of the channels that the bot serves, such as C0123ABCD (at the end of “About” in Slack).',
    )
  const name = channels.find((channel) => !/^[CG][A-Z\d]{2,}$/.test(channel))
  if (name === undefined) return channels
  throw new Misconfigured(
    `QUORATE_SLACK_CHANNELS contains "${name}", which is not the id of a channel: write the id (C0123ABCD, at the end of “About” in Slack), not the name.`,
  )
}

function readApiUrl({ QUORATE_SLACK_API: setting }: ChatVariables): string {
  if (setting === undefined || setting === '') return 'https://slack.com/api/'
  const url = safeAddress(setting)
  if (url !== undefined) return url.href.endsWith('/') ? url.href : `${url.href}/`
  throw new Misconfigured(
    'QUORATE_SLACK_API is not a secure address: use one with https://, or remove the setting to use Slack itself.',
  )
}
