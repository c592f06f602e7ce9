import { delimiter, dirname, isAbsolute, join, resolve } from 'node:path'
import { loadClientConnectConfig } from '@temporalio/envconfig'
import { z } from 'zod'
import { bareAddress, endpointOf, pageUrl } from '../../dsl/util/address.ts'
import { durationHint, parseDuration } from '../../dsl/util/duration.ts'
import { quorateHome } from '../../disk/home.ts'
import { ownerStep, trustLevels } from '../../dsl/policy/owner.ts'
import { cloudUi } from '../../views/pages/run-page.ts'
import { messageOf } from '../../dsl/util/text.ts'

/** A worker's configuration. Paths are absolute. */
export type Configuration = Readonly<ReturnType<typeof readConfiguration>>

export interface WorkerAddress {
  readonly host: string
  readonly port: number
}

export type TemporalSettings = Readonly<ReturnType<typeof temporalSettings>>

/** The configuration is invalid. The message has one sentence for each invalid setting, with a valid example. */
export class ConfigurationError extends Error {
  override readonly name = 'ConfigurationError'
}

export type WorkerVariables = Readonly<Record<string, string | undefined>>

/**
 * Reads a worker's configuration from the environment. `docs/reference/settings.md` describes all variables. Temporal's standard
 * variables, such as `TEMPORAL_ADDRESS` and `TEMPORAL_PROFILE`, also apply. Throws `ConfigurationError`.
 */
export function readConfiguration(environment: WorkerVariables, directory = process.cwd()) {
  const parsed = settings.safeParse(withoutEmpty(environment))
  if (!parsed.success)
    throw new ConfigurationError(parsed.error.issues.map(({ message }) => message).join('\n'))
  const { data } = parsed
  const temporal = temporalSettings(environment)
  const stateDirectory = resolve(directory, data.QUORATE_STATE ?? quorateHome(environment))
  const audit = auditPlace(data.QUORATE_AUDIT, directory, stateDirectory)
  const pathOf = (given: string | undefined) => given && resolve(directory, given)
  const urlOf = (given: string | undefined) => given && pageUrl(given.trim())
  return {
    temporal,
    taskQueue: data.QUORATE_TASK_QUEUE,
    inventory: resolve(directory, data.QUORATE_INVENTORY),
    /** Runbook directories in addition to the built-in one. */
    runbooks: data.QUORATE_RUNBOOKS.map((path) => resolve(directory, path)),
    /** Directories with custom actions. */
    actions: data.QUORATE_ACTIONS.map((path) => resolve(directory, path)),
    /** The policy file, which defines who can start runs and make decisions. */
    policy: pathOf(data.QUORATE_POLICY),
    /** Whose starts and decisions count. By default, that depends on the policy and on Temporal. */
    trust: data.QUORATE_TRUST,
    /** The alert rules file. Workers read its `silences`. */
    alerts: pathOf(data.QUORATE_ALERTS),
    stateDirectory,
    /** The audit log: the path of a SQLite file, or `postgres://…`. */
    audit,
    /** The path of the audit log's signing key. */
    auditKey: pathOf(data.QUORATE_AUDIT_KEY) ?? keyBeside(audit, stateDirectory),
    anchors: data.QUORATE_ANCHORS,
    /** The reason for letting actions continue while the audit log cannot be written. If unset, they fail. */
    breakGlass: data.QUORATE_AUDIT_BREAK_GLASS,
    /** An activity's worker is considered dead after this long without a heartbeat. */
    heartbeatTimeoutMs: data.QUORATE_HEARTBEAT_TIMEOUT,
    notify: data.QUORATE_NOTIFY,
    http: data.QUORATE_HTTP,
    /** The URL of the Temporal UI, for links in notifications. */
    uiUrl: urlOf(data.QUORATE_TEMPORAL_UI) ?? cloudUi(temporal.address),
    /** The URL of `quorate audit serve`, for links to reports. */
    recordUrl: urlOf(data.QUORATE_AUDIT_URL ?? data.QUORATE_CONSOLE_URL),
    consoleUrl: urlOf(data.QUORATE_CONSOLE_URL),
    /** How long a run waits for a decision before sending the first reminder. */
    remindAfterMs: data.QUORATE_REMIND,
    /** The address for the health and metrics endpoints. */
    listen: data.QUORATE_LISTEN,
    /** How long a worker that is shutting down waits for a member to come back up. */
    stopWaitMs: data.QUORATE_STOP_WAIT,
    /** If false, this worker runs no continuous backups, regardless of the inventory. */
    continuousBackup: data.QUORATE_CONTINUOUS_BACKUP !== 'off',
    /** True if the worker ends with the command that started it. */
    isTemporary: data.QUORATE_TEMPORARY_WORKER === 'on',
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

const either = (name: string, one: string, other: string) =>
  z
    .enum([one, other], {
      error: ({ input }) => `${name} is "${String(input)}", but must be ${one} or ${other}.`,
    })
    .optional()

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
  QUORATE_TRUST: z
    .enum(trustLevels, {
      error: ({ input }) => `QUORATE_TRUST is "${String(input)}", but must be everyone, owner or unset.`,
    })
    .optional(),
  // Ignoring it would silently let in callers whom it kept out.
  QUORATE_OWNER: z.never({ error: `QUORATE_OWNER is no longer supported. ${ownerStep}` }).optional(),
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
  QUORATE_CONTINUOUS_BACKUP: either('QUORATE_CONTINUOUS_BACKUP', 'on', 'off'),
  QUORATE_TEMPORARY_WORKER: either('QUORATE_TEMPORARY_WORKER', 'on', 'off'),
  QUORATE_LISTEN: listenAddress.optional(),
  QUORATE_LOG: either('QUORATE_LOG', 'text', 'json'),
})

export const settingNames: readonly string[] = Object.keys(settings.shape)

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

function temporalSettings(environment: WorkerVariables) {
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

function connectConfig(environment: WorkerVariables) {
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
