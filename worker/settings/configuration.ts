import { homedir } from 'node:os'
import { delimiter, dirname, isAbsolute, join, resolve } from 'node:path'
import { loadClientConnectConfig } from '@temporalio/envconfig'
import { z } from 'zod'
import { bareAddress, endpointOf, pageUrl } from '../../dsl/util/address.ts'
import { durationHint, parseDuration } from '../../dsl/util/duration.ts'
import { cloudUi } from '../../views/pages/run-page.ts'
import { messageOf } from '../../dsl/util/text.ts'

/** A worker's configuration. Paths are absolute. */
export interface Configuration {
  readonly temporal: TemporalSettings
  readonly taskQueue: string
  readonly inventory: string
  /** Runbook directories in addition to the built-in one. */
  readonly runbooks: readonly string[]
  /** Directories with custom actions. */
  readonly actions: readonly string[]
  /** The policy file, which defines who can make decisions. Without it, anyone can. */
  readonly policy?: string
  /** The public key of the only user allowed to start runs. Set by `--local`. */
  readonly owner?: string
  /** The alert rules file. Workers read its `silences`. */
  readonly alerts?: string
  readonly stateDirectory: string
  /** The audit log: the path of a SQLite file, or `postgres://…`. */
  readonly audit: string
  /** The path of the audit log's signing key. */
  readonly auditKey: string
  /** The value of `QUORATE_ANCHORS`, or "". */
  readonly anchors: string
  /** The reason for letting actions continue while the audit log cannot be written. If unset, they fail. */
  readonly breakGlass?: string
  /** An activity's worker is considered dead after this long without a heartbeat. */
  readonly heartbeatTimeoutMs: number
  /** The value of `QUORATE_NOTIFY`. */
  readonly notify?: string
  /** The value of `QUORATE_HTTP`. */
  readonly http?: string
  /** The URL of the Temporal UI, for links in notifications. */
  readonly uiUrl?: string
  /** The URL of `quorate audit serve`, for links to reports. */
  readonly recordUrl?: string
  readonly consoleUrl?: string
  /** How long a run waits for a decision before sending the first reminder. */
  readonly remindAfterMs: number
  /** The address for the health and metrics endpoints. */
  readonly listen?: WorkerAddress
  /** How long a worker that is shutting down waits for a member to come back up. */
  readonly stopWaitMs: number
  /** If false, this worker runs no continuous backups, regardless of the inventory. */
  readonly continuousBackup: boolean
}

export interface WorkerAddress {
  readonly host: string
  readonly port: number
}

export interface TemporalSettings {
  readonly address: string
  readonly namespace: string
  readonly tls?: NonNullable<Connect['connectionOptions']['tls']>
  readonly apiKey?: string
  readonly metadata?: NonNullable<Connect['connectionOptions']['metadata']>
}

type Connect = ReturnType<typeof loadClientConnectConfig>

/** The configuration is invalid. The message has one sentence for each invalid setting, with a valid example. */
export class ConfigurationError extends Error {
  override readonly name = 'ConfigurationError'
}

export type WorkerVariables = Readonly<Record<string, string | undefined>>

/**
 * Reads a worker's configuration from the environment. `docs/reference/settings.md` describes all variables. Temporal's standard
 * variables, such as `TEMPORAL_ADDRESS` and `TEMPORAL_PROFILE`, also apply. Throws `ConfigurationError`.
 */
export function readConfiguration(environment: WorkerVariables, directory = process.cwd()): Configuration {
  const parsed = settings.safeParse(withoutEmpty(environment))
  if (!parsed.success)
    throw new ConfigurationError(parsed.error.issues.map(({ message }) => message).join('\n'))
  const { data } = parsed
  const temporal = temporalSettings(environment)
  const stateDirectory = resolve(directory, data.QUORATE_STATE ?? defaultState(data))
  const audit = auditPlace(data.QUORATE_AUDIT, directory, stateDirectory)
  const { QUORATE_TEMPORAL_UI: ui } = data
  const uiUrl = ui === undefined ? cloudUi(temporal.address) : pageUrl(ui.trim())
  return {
    temporal,
    taskQueue: data.QUORATE_TASK_QUEUE,
    inventory: resolve(directory, data.QUORATE_INVENTORY),
    runbooks: data.QUORATE_RUNBOOKS.map((path) => resolve(directory, path)),
    actions: data.QUORATE_ACTIONS.map((path) => resolve(directory, path)),
    ...(data.QUORATE_POLICY !== undefined && { policy: resolve(directory, data.QUORATE_POLICY) }),
    ...(data.QUORATE_OWNER !== undefined && { owner: data.QUORATE_OWNER }),
    ...(data.QUORATE_ALERTS !== undefined && { alerts: resolve(directory, data.QUORATE_ALERTS) }),
    stateDirectory,
    audit,
    auditKey:
      data.QUORATE_AUDIT_KEY === undefined
        ? keyBeside(audit, stateDirectory)
        : resolve(directory, data.QUORATE_AUDIT_KEY),
    anchors: data.QUORATE_ANCHORS,
    ...(data.QUORATE_AUDIT_BREAK_GLASS !== undefined && { breakGlass: data.QUORATE_AUDIT_BREAK_GLASS }),
    heartbeatTimeoutMs: data.QUORATE_HEARTBEAT_TIMEOUT,
    ...(data.QUORATE_NOTIFY !== undefined && { notify: data.QUORATE_NOTIFY }),
    ...(data.QUORATE_HTTP !== undefined && { http: data.QUORATE_HTTP }),
    ...(uiUrl !== undefined && { uiUrl }),
    ...(data.QUORATE_CONSOLE_URL !== undefined && {
      consoleUrl: pageUrl(data.QUORATE_CONSOLE_URL.trim()),
      recordUrl: pageUrl(data.QUORATE_CONSOLE_URL.trim()),
    }),
    ...(data.QUORATE_AUDIT_URL !== undefined && { recordUrl: pageUrl(data.QUORATE_AUDIT_URL.trim()) }),
    remindAfterMs: data.QUORATE_REMIND,
    ...(data.QUORATE_LISTEN !== undefined && { listen: data.QUORATE_LISTEN }),
    stopWaitMs: data.QUORATE_STOP_WAIT,
    continuousBackup: data.QUORATE_CONTINUOUS_BACKUP !== 'off',
  }
}

const atLeast2s = { least: 2000, most: Infinity, rule: 'at least 2s' }

const duration = (name: string, preset: string, { least, most, rule } = atLeast2s) =>
  z
    .string()
    .default(preset)
    .transform((text, context) => {
      const ms = parseDuration(text)
      if (ms !== undefined && ms >= least && ms <= most) return ms
      const message = `${name} is "${text}", but must be a duration of ${rule}.${ms === undefined ? ` ${durationHint(text)}` : ''}`
      context.addIssue({ code: 'custom', message })
      return z.NEVER
    })

const paths = z
  .string()
  .default('')
  .transform((text) => text.split(delimiter).filter((path) => path !== ''))

const listenAddress = z.string().transform((text, context): WorkerAddress => {
  const [, host = '', port = ''] = /^(\[.*\]|[^:/]*):(\d+)$/.exec(text.trim()) ?? []
  if (endpointOf(`${host}:${port}`) !== undefined) return { host: bareAddress(host), port: Number(port) }
  const message = `QUORATE_LISTEN is "${text}", but must be HOST:PORT, like 127.0.0.1:9464 or 0.0.0.0:9464.`
  context.addIssue({ code: 'custom', message })
  return z.NEVER
})

const settings = z.object({
  QUORATE_TASK_QUEUE: z.string().default('quorate'),
  QUORATE_INVENTORY: z.string().default('inventory.yaml'),
  QUORATE_RUNBOOKS: paths,
  QUORATE_ACTIONS: paths,
  QUORATE_POLICY: z.string().optional(),
  QUORATE_OWNER: z.string().optional(),
  QUORATE_ALERTS: z.string().optional(),
  QUORATE_STATE: z.string().optional(),
  QUORATE_AUDIT: z.string().optional(),
  QUORATE_AUDIT_KEY: z.string().optional(),
  QUORATE_ANCHORS: z.string().default(''),
  QUORATE_AUDIT_BREAK_GLASS: z.string().optional(),
  QUORATE_HOME: z
    .string()
    .refine(isAbsolute, {
      error: ({ input }) => `QUORATE_HOME is "${String(input)}", but must be an absolute path.`,
    })
    .optional(),
  QUORATE_NOTIFY: z.string().optional(),
  QUORATE_HTTP: z.string().optional(),
  QUORATE_TEMPORAL_UI: z.string().optional(),
  XDG_STATE_HOME: z.string().optional(),
  QUORATE_AUDIT_URL: z.string().optional(),
  QUORATE_CONSOLE_URL: z.string().optional(),
  QUORATE_HEARTBEAT_TIMEOUT: duration('QUORATE_HEARTBEAT_TIMEOUT', '10s'),
  QUORATE_REMIND: duration('QUORATE_REMIND', '15m'),
  QUORATE_STOP_WAIT: duration('QUORATE_STOP_WAIT', '5m', { least: 0, most: 86_400_000, rule: '0s to 24h' }),
  QUORATE_CONTINUOUS_BACKUP: z
    .enum(['on', 'off'], {
      error: ({ input }) => `QUORATE_CONTINUOUS_BACKUP is "${String(input)}", but must be on or off.`,
    })
    .optional(),
  QUORATE_LISTEN: listenAddress.optional(),
  QUORATE_LOG: z
    .enum(['text', 'json'], {
      error: ({ input }) => `QUORATE_LOG is "${String(input)}", but must be text or json.`,
    })
    .optional(),
})

export const settingNames: readonly string[] = Object.keys(settings.shape)

function defaultState({ QUORATE_HOME: own, XDG_STATE_HOME: xdg }: z.output<typeof settings>): string {
  if (own !== undefined) return own
  return xdg !== undefined && isAbsolute(xdg) ? join(xdg, 'quorate') : join(homedir(), '.quorate')
}

const keyBeside = (audit: string, state: string): string =>
  join(isAbsolute(audit) ? dirname(audit) : join(state, 'audit'), 'seal.pem')

function auditPlace(given: string | undefined, directory: string, state: string): string {
  if (given === undefined) return join(state, 'audit', 'record.db')
  if (/^postgres(?:ql)?:\/\//.test(given)) return given
  // The message omits the value, because it may contain a password.
  if (/^\s*["']?([a-z+]+:\/\/|postgres\w*:|postgres\w*\/\/)/i.test(given))
    throw new ConfigurationError(
      'QUORATE_AUDIT looks like a URL but does not start with postgres://. Correct the value.',
    )
  return resolve(directory, given)
}

function temporalSettings(environment: WorkerVariables): TemporalSettings {
  const { connectionOptions, namespace } = connectConfig(environment)
  const { address: given = 'localhost:7233', tls, apiKey, metadata } = connectionOptions
  const address = endpointOf(given)
  if (address === undefined)
    throw new ConfigurationError(
      `The Temporal address is "${given}", but must be HOST:PORT, like temporal:7233.`,
    )
  return {
    address,
    namespace: namespace ?? 'default',
    ...(tls === undefined || tls === null ? {} : { tls }),
    ...(apiKey !== undefined && { apiKey }),
    ...(metadata !== undefined && { metadata }),
  }
}

function connectConfig(environment: WorkerVariables): Connect {
  try {
    return loadClientConnectConfig({ overrideEnvVars: withoutEmpty(environment) })
  } catch (error) {
    throw new ConfigurationError(`Cannot read the Temporal configuration: ${messageOf(error)}.`)
  }
}

const withoutEmpty = (environment: WorkerVariables): Record<string, string> =>
  Object.fromEntries(
    Object.entries(environment).flatMap(([name, value]) =>
      value === undefined || value === '' ? [] : [[name, value]],
    ),
  )
