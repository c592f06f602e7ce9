import { timingSafeEqual } from 'node:crypto'
import { mkdirSync, readFileSync } from 'node:fs'
import { Socket, connect } from 'node:net'
import { join } from 'node:path'
import { once } from 'node:events'
import ssh2, {
  type AuthContext,
  type Connection,
  type PublicKeyAuthContext,
  type ServerChannel,
  type Session,
} from 'ssh2'
import { type AuthorizedKey, parseAuthorizedKeys } from './authorized-keys.ts'
import { runCommand } from './command.ts'
import { hostKey } from './host-key.ts'

export interface LabHostOptions {
  /** Contains the host key and the home directory `home`, with `.ssh/authorized_keys`. */
  readonly dir: string
  readonly address: string
  /** 0 for a free port. */
  readonly port: number
  readonly user: string
  /** The value of QUORATE_LAB in every process on the host. The lab uses it to find those processes. */
  readonly lab: string
  /** The user's login shell, which runs every command. */
  readonly shell: string
  /** The maximum number of channels per connection, like OpenSSH's MaxSessions. */
  readonly maxSessions: number
}

/** Starts the SSH server of a lab host. Throws if the port is in use. */
export async function startLabHost(options: LabHostOptions) {
  mkdirSync(join(options.dir, 'home', '.ssh'), { recursive: true, mode: 0o700 })
  const key = hostKey(options.dir, `quorate-lab-${options.lab}`)
  const connections = new Set<Connection>()
  const server = new ssh2.Server({ hostKeys: [key.private], ident: 'quorate-lab' }, (connection) => {
    connections.add(connection)
    connection.on('close', () => connections.delete(connection))
    serve(connection, options)
  })
  await once(server.listen(options.port, options.address), 'listening')
  const bound = server.address()
  /** Drops all connections to simulate a network failure and returns their count. Running commands get SIGHUP. */
  const dropConnections = (): number => {
    const all = [...connections]
    for (const connection of all) socketOf(connection)?.destroy()
    return all.length
  }
  return {
    port: typeof bound === 'object' && bound !== null ? bound.port : options.port,
    dropConnections,
    close(onClosed: () => void) {
      server.close(onClosed)
      dropConnections()
    },
  }
}

/** Returns a connection's socket, which is private in ssh2 but is the only way to close a connection abruptly. */
function socketOf(connection: Connection): Socket | undefined {
  const socket: unknown = Reflect.get(connection, '_sock')
  return socket instanceof Socket ? socket : undefined
}

function serve(connection: Connection, options: LabHostOptions): void {
  let login: AuthorizedKey | undefined
  socketOf(connection)?.setNoDelay(true)
  connection.on('error', () => {})
  connection.on('authentication', (context) => {
    login = authenticate(context, options)
    if (login === undefined) context.reject(['publickey'])
    else context.accept()
  })
  connection.on('ready', () => {
    if (login !== undefined) serveSessions(connection, login, options)
  })
}

/** Returns the entry for the client's key. The file is read on every login, so changes take effect immediately. */
function authenticate(context: AuthContext, options: LabHostOptions): AuthorizedKey | undefined {
  if (context.method !== 'publickey' || context.username !== options.user) return undefined
  const known = parseAuthorizedKeys(readAuthorizedKeys(options.dir))
  const entry = known.find(({ type, blob }) => type === context.key.algo && sameBytes(blob, context.key.data))
  return entry !== undefined && proves(context, entry) ? entry : undefined
}

function readAuthorizedKeys(dir: string): string {
  try {
    return readFileSync(join(dir, 'home', '.ssh', 'authorized_keys'), 'utf8')
  } catch {
    return ''
  }
}

const sameBytes = (left: Buffer, right: Buffer): boolean =>
  left.length === right.length && timingSafeEqual(left, right)

/** Verifies the signature. A request without a signature only asks whether the key would be accepted. */
function proves({ signature, blob, hashAlgo }: PublicKeyAuthContext, entry: AuthorizedKey): boolean {
  if (signature === undefined || blob === undefined) return true
  const key = ssh2.utils.parseKey(`${entry.type} ${entry.blob.toString('base64')}`)
  if (key instanceof Error) return false
  // The declared type is boolean, but ssh2 returns an Error if the key does not match.
  const verdict: unknown = key.verify(blob, signature, hashAlgo)
  return verdict === true
}

function serveSessions(connection: Connection, login: AuthorizedKey, options: LabHostOptions): void {
  let open = 0
  connection.on('session', (accept, reject) => {
    if (open >= options.maxSessions) return reject()
    open++
    const session = accept()
    session.on('close', () => open--)
    serveSession(connection, session, login, options)
  })
  // Without a listener, ssh2 replies that forwarding is prohibited.
  if (!login.mayForward) return
  connection.on('tcpip', (accept, reject, { destIP, destPort }) => {
    const socket = connect({ host: destIP, port: destPort, noDelay: true })
    socket.once('error', () => reject())
    socket.once('connect', () => joinStreams(accept(), socket))
  })
}

function joinStreams(channel: ServerChannel, socket: Socket): void {
  const end = (): void => {
    socket.destroy()
    channel.end()
  }
  socket.on('error', end).on('close', end)
  channel.on('error', end).on('close', end)
  channel.pipe(socket).pipe(channel)
}

function serveSession(
  connection: Connection,
  session: Session,
  login: AuthorizedKey,
  options: LabHostOptions,
): void {
  session.on('exec', (accept, _reject, { command }) => {
    const running = runCommand(
      accept(),
      [options.shell, '-c', login.command ?? command],
      join(options.dir, 'home'),
      environment(options, login.command === undefined ? undefined : command),
    )
    session.on('signal', (_accept, _reject, { name }) => running.signal(name))
    connection.once('close', running.hangUp)
    session.once('close', () => {
      connection.off('close', running.hangUp)
      running.hangUp()
    })
  })
}

/** Builds a command's environment. As with sshd, only PATH is inherited from the server's environment. */
function environment(options: LabHostOptions, original: string | undefined): Record<string, string> {
  return {
    HOME: join(options.dir, 'home'),
    USER: options.user,
    LOGNAME: options.user,
    SHELL: options.shell,
    PATH: process.env['PATH'] ?? '/usr/local/bin:/usr/bin:/bin:/usr/sbin:/sbin',
    QUORATE_LAB: options.lab,
    ...(original !== undefined && { SSH_ORIGINAL_COMMAND: original }),
  }
}
