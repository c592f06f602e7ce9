import { Misconfigured } from '../core/platform.ts'
import { type ChatVariables, readAll, type ReadText, safeAddress, secret, words } from '../core/settings.ts'

/** The Slack app and the channels it serves. */
export type SlackSettings = ReturnType<typeof readSlackSettings>

/** Socket Mode: the bot connects to Slack, so it needs no open port. */
export interface SocketModeTransport {
  readonly kind: 'socket'
  readonly appToken: string
}

/** Slack sends signed HTTP requests to the bot, through a proxy that terminates TLS. */
export interface SlackHttpTransport {
  readonly kind: 'http'
  readonly signingSecret: string
  readonly host: string
  readonly port: number
}

/**
 * Reads the `QUORATE_SLACK_…` variables. Each secret can also be read from a file specified by `…_FILE`. Throws
 * `Misconfigured` with one line per invalid setting.
 */
export const readSlackSettings = (environment: ChatVariables, read: ReadText) =>
  readAll({
    botToken: () => readBotToken(environment, read),
    way: () => readWay(environment, read),
    /** Channel ids, such as `C0123ABCD`. */
    channels: () => readChannels(environment),
    /** The Web API URL, with a trailing slash. */
    apiUrl: () => readApiUrl(environment),
  })

function readBotToken(environment: ChatVariables, read: ReadText): string {
  const token = secret(environment, 'QUORATE_SLACK_BOT_TOKEN', read)
  if (token?.startsWith('xoxb-')) return token
  throw new Misconfigured(
    `QUORATE_SLACK_BOT_TOKEN ${token === undefined ? 'is not set' : 'is not a bot token'}: set it to the token that starts with xoxb-, found under OAuth & Permissions in the Slack app settings.`,
  )
}

function readWay(environment: ChatVariables, read: ReadText): SocketModeTransport | SlackHttpTransport {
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
      'QUORATE_SLACK_APP_TOKEN is not an app-level token: set it to the token that starts with xapp-, found under Basic Information in the Slack app settings.',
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
    `QUORATE_SLACK_LISTEN ${setting === undefined ? 'is not set' : 'is not a valid address'}: set it to the address and port that receive requests from Slack, such as 127.0.0.1:3000.`,
  )
}

function readChannels({ QUORATE_SLACK_CHANNELS: setting }: ChatVariables): readonly string[] {
  const channels = words(setting)
  if (channels.length === 0)
    throw new Misconfigured(
      'QUORATE_SLACK_CHANNELS is not set: list the ids of the channels that the bot serves, such as C0123ABCD (shown at the bottom of the “About” tab in Slack).',
    )
  const name = channels.find((channel) => !/^[CG][A-Z\d]{2,}$/.test(channel))
  if (name === undefined) return channels
  throw new Misconfigured(
    `QUORATE_SLACK_CHANNELS contains "${name}", which is not a channel id. Use the id (such as C0123ABCD, shown at the bottom of the “About” tab in Slack), not the name.`,
  )
}

function readApiUrl({ QUORATE_SLACK_API: setting }: ChatVariables): string {
  if (setting === undefined || setting === '') return 'https://slack.com/api/'
  const url = safeAddress(setting)
  if (url !== undefined) return url.href.endsWith('/') ? url.href : `${url.href}/`
  throw new Misconfigured(
    'QUORATE_SLACK_API is not a secure URL: use https://, or unset it to use the default Slack API.',
  )
}
