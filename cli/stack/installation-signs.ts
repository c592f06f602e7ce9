import { lstatSync, readdirSync } from 'node:fs'
import { connect } from 'node:net'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { orElse } from '../../dsl/util/attempt.ts'
import { errorCodeOf } from '../../dsl/util/text.ts'
import { setting } from '../command.ts'
import { homeDirectory, joinedUp } from '../home.ts'
import { installRoot } from '../settings.ts'

/** Variables that only the users of a server set. */
const ofServer =
  /^(TEMPORAL_(ADDRESS|NAMESPACE|PROFILE|ENV|ENV_FILE|CONFIG_FILE|API_KEY|TLS.*|GRPC_META.*)|QUORATE_(SETTINGS|TASK_QUEUE|STATE|KEY|SIGNER|ANCHORS|AUDIT.*|CONSOLE_URL|TEMPORAL_UI))$/

/** Temporal's port, which its clients use by default. */
const defaultPort = 7233

/**
 * Returns the first sign on this machine of a Temporal server or an installation, running or not, as a clause. `root`
 * and `port` are for tests.
 */
export async function findSignOnMachine(
  environment: NodeJS.ProcessEnv,
  { root = '/', port = defaultPort } = {},
): Promise<string | undefined> {
  const variable = Object.keys(environment).find((name) => ofServer.test(name) && setting(environment, name))
  if (variable !== undefined) return `${variable} is set`
  if (joinedUp(environment)) return '`quorate up` is running'
  const user = setting(environment, 'HOME') ?? homedir()
  const configuration =
    process.platform === 'darwin'
      ? join(user, 'Library', 'Application Support')
      : (setting(environment, 'XDG_CONFIG_HOME') ?? join(user, '.config'))
  const units = join(root, 'etc/systemd/system')
  const paths = [
    // The profiles of `@temporalio/envconfig`, and the environments of `temporal env`.
    ...['temporal.toml', 'temporal.yaml'].map((name) => join(configuration, 'temporalio', name)),
    join(root, installRoot),
    join(root, 'var/lib/quorate-worker'),
    ...orElse(() => readdirSync(units), [])
      .filter((name) => /^quorate-(worker|temporal|console).*\.service$/.test(name))
      .map((name) => join(units, name)),
    // A worker's files, or a key for one. Local runs and labs keep theirs further down.
    ...['owner.pem', 'key.pem', 'audit/record.db'].map((name) => join(homeDirectory(environment), name)),
  ]
  const found = paths.map(signAt).find((sign) => sign !== undefined)
  return found ?? ((await isRefused(port)) ? undefined : `localhost:${port} is in use`)
}

function signAt(path: string): string | undefined {
  try {
    lstatSync(path)
    return `${path} exists`
  } catch (error) {
    return ['ENOENT', 'ENOTDIR'].includes(errorCodeOf(error) ?? '') ? undefined : `${path} cannot be read`
  }
}

/** True if no address of `localhost` accepts a connection or leaves it unanswered. */
async function isRefused(port: number): Promise<boolean> {
  const refusals = ['127.0.0.1', '::1'].map(
    (host) =>
      new Promise<boolean>((resolve) => {
        const socket = connect({ host, port, timeout: 2000 })
        const end = (refused: boolean) => () => {
          socket.destroy()
          resolve(refused)
        }
        socket.on('connect', end(false)).on('timeout', end(false)).on('error', end(true))
      }),
  )
  return (await Promise.all(refusals)).every(Boolean)
}
