import { createHmac, randomBytes } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { z } from 'zod'
import { isHealthy } from './poll.ts'
import { allocatePorts } from './ports.ts'
import { startServer } from './server-process.ts'

export interface SynapseOptions {
  /** See `findSynapse`. */
  readonly program: string
  /** The directory for the database, log and configuration. Starting again in the same directory keeps the data. */
  readonly directory: string
}

export interface MatrixAccount {
  /** `@ada:localhost` */
  readonly userId: string
  readonly token: string
  /** Undefined for guests. */
  readonly password?: string
}

/**
 * Starts a Matrix server on 127.0.0.1 without federation, and resolves once it responds. On timeout, kills it and
 * throws with the tail of its log. It stops when this process exits. Accounts are named `@NAME:localhost`.
 */
export async function startSynapse({ program, directory }: SynapseOptions) {
  const lease = await allocatePorts(1)
  const [port = 0] = lease.ports
  const address = `http://127.0.0.1:${port}`
  const secret = writeConfiguration(directory, port)
  const server = await startServer(lease, {
    title: 'Synapse',
    address,
    program,
    args: ['--config-path', configurationFile(directory)],
    logFile: join(directory, 'homeserver.log'),
    answers: () => isHealthy(address),
  })
  return {
    ...server,
    register: (name: string, { admin = false } = {}) => registerBySecret(address, secret, name, admin),
    /** Creates a private room with the alias `#NAME:localhost` and returns its ID. */
    async createRoom(name: string, { token }: MatrixAccount, members: readonly MatrixAccount[]) {
      const api = `${address}/_matrix/client/v3`
      const invite = members.map(({ userId }) => userId)
      const body = { preset: 'private_chat', name, room_alias_name: name, invite }
      const created = await askSynapse(`${api}/createRoom`, { body, token })
      const { room_id: room } = z.object({ room_id: z.string() }).parse(created)
      for (const member of members)
        await askSynapse(`${api}/join/${encodeURIComponent(room)}`, { body: {}, token: member.token })
      return room
    },
  }
}

const configurationFile = (directory: string): string => join(directory, 'homeserver.yaml')

/**
 * Writes the configuration as JSON, which is valid YAML. Federation and statistics are off, and the rate limits are
 * Synapse's defaults. Returns the shared secret for registering accounts. Source: Synapse's configuration manual.
 */
function writeConfiguration(directory: string, port: number): string {
  mkdirSync(directory, { recursive: true })
  const secretFile = join(directory, 'registration-secret')
  if (!existsSync(secretFile)) writeFileSync(secretFile, randomBytes(24).toString('hex'), { mode: 0o600 })
  const secret = readFileSync(secretFile, 'utf8')
  const configuration = {
    server_name: 'localhost',
    listeners: [
      { port, type: 'http', tls: false, bind_addresses: ['127.0.0.1'], resources: [{ names: ['client'] }] },
    ],
    database: { name: 'sqlite3', args: { database: join(directory, 'homeserver.db') } },
    pid_file: join(directory, 'homeserver.pid'),
    signing_key_path: join(directory, 'signing.key'),
    media_store_path: join(directory, 'media'),
    log_config: join(directory, 'log.yaml'),
    macaroon_secret_key: secret,
    form_secret: secret,
    registration_shared_secret: secret,
    allow_guest_access: true,
    report_stats: false,
    federation_domain_whitelist: [],
    trusted_key_servers: [],
    suppress_key_server_warning: true,
    presence: { enabled: false },
  }
  const log = {
    version: 1,
    formatters: { line: { format: '%(asctime)s %(levelname)s %(name)s %(message)s' } },
    handlers: { console: { class: 'logging.StreamHandler', formatter: 'line' } },
    root: { level: 'WARNING', handlers: ['console'] },
  }
  writeFileSync(join(directory, 'log.yaml'), JSON.stringify(log))
  writeFileSync(configurationFile(directory), JSON.stringify(configuration), { mode: 0o600 })
  return secret
}

/** Source: Synapse's admin API, "Shared-Secret Registration". */
async function registerBySecret(
  address: string,
  secret: string,
  username: string,
  admin: boolean,
): Promise<MatrixAccount> {
  const url = `${address}/_synapse/admin/v1/register`
  const { nonce } = z.object({ nonce: z.string() }).parse(await askSynapse(url, {}))
  const password = randomBytes(16).toString('hex')
  const mac = createHmac('sha1', secret)
    .update([nonce, username, password, admin ? 'admin' : 'notadmin'].join('\0'))
    .digest('hex')
  return {
    ...accountIn(await askSynapse(url, { body: { nonce, username, password, admin, mac } })),
    password,
  }
}

export function accountIn(answer: unknown): MatrixAccount {
  const { user_id: userId, access_token: token } = z
    .object({ user_id: z.string(), access_token: z.string() })
    .parse(answer)
  return { userId, token }
}

export async function askSynapse(
  url: string,
  { body, token }: { body?: object; token?: string },
): Promise<unknown> {
  const answer = await fetch(url, {
    method: body === undefined ? 'GET' : 'POST',
    headers: token === undefined ? {} : { Authorization: `Bearer ${token}` },
    ...(body !== undefined && { body: JSON.stringify(body) }),
    signal: AbortSignal.timeout(30_000),
  })
  if (!answer.ok) throw new Error(`Synapse returned ${answer.status} for ${url}: ${await answer.text()}`)
  return answer.json()
}
