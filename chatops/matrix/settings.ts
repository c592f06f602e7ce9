import { Misconfigured } from '../core/platform.ts'
import { type ChatVariables, readAll, type ReadText, safeAddress, secret, words } from '../core/settings.ts'

/** The bot's account on a Matrix server, and the rooms it serves. */
export type MatrixSettings = ReturnType<typeof readMatrixSettings>

/** Reads `QUORATE_MATRIX_…`. Throws `Misconfigured` with a line for each invalid setting. */
export const readMatrixSettings = (environment: ChatVariables, read: ReadText) =>
  readAll({
    /** `https://matrix.example.org`, without a trailing slash. */
    server: () => readServer(environment),
    token: () => readToken(environment, read),
    /** Room IDs (`!abc:example.org`) or aliases (`#ops:example.org`). */
    rooms: () => readRooms(environment),
    /** Homeservers whose accounts are accepted, in addition to the bot's own. */
    trust: () => readTrust(environment),
  })

function readServer({ QUORATE_MATRIX_SERVER: setting = '' }: ChatVariables): string {
  const url = safeAddress(setting)
  if (url !== undefined) return `${url.origin}${url.pathname}`.replace(/\/+$/, '')
  throw new Misconfigured(
    `QUORATE_MATRIX_SERVER ${setting === '' ? 'is not set' : 'is not a secure URL'}. Set it to the homeserver's HTTPS URL, such as https://matrix.example.org.`,
  )
}

function readToken(environment: ChatVariables, read: ReadText): string {
  const token = secret(environment, 'QUORATE_MATRIX_TOKEN', read)
  if (token !== undefined && /^[\x21-\x7e]+$/.test(token)) return token
  throw new Misconfigured(
    `QUORATE_MATRIX_TOKEN ${token === undefined ? 'is not set' : 'is not a valid access token'}. Set it to the access token of the bot's account.`,
  )
}

function readRooms({ QUORATE_MATRIX_ROOMS: setting }: ChatVariables): readonly string[] {
  const rooms = words(setting)
  if (rooms.length === 0)
    throw new Misconfigured(
      'QUORATE_MATRIX_ROOMS is not set. Set it to the IDs or aliases of the rooms that the bot serves, such as #ops:example.org.',
    )
  // Since room version 12, room IDs do not include a server name.
  const invalid = rooms.find((room) => !/^(?:#[^:]+:.+|!.+)$/.test(room))
  if (invalid === undefined) return rooms
  throw new Misconfigured(
    `QUORATE_MATRIX_ROOMS contains "${invalid}", which is not a valid room. Use an alias (#ops:example.org) or an ID (!abc:example.org).`,
  )
}

function readTrust({ QUORATE_MATRIX_TRUST: setting }: ChatVariables): readonly string[] {
  const servers = words(setting)
  const invalid = servers.find((server) => !/^[A-Za-z0-9.[\]:-]+$/.test(server))
  if (invalid === undefined) return servers
  throw new Misconfigured(
    `QUORATE_MATRIX_TRUST contains "${invalid}", which is not a valid homeserver name. Use the part of a user ID after the ":", such as example.org.`,
  )
}
