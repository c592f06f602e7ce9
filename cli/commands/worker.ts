import { type Command, type ExitCode, exitCodes } from '../command.ts'
import { joinedUp } from '../home.ts'
import { inventoryFile } from '../files/inventory-file.ts'

export const worker: Command = {
  name: 'worker',
  usage: '[--inventory FILE]',
  summary: 'run a worker until Ctrl-C',
  details: `The worker polls the task queue "quorate" at TEMPORAL_ADDRESS. It also accepts all the settings that Temporal's own tools use. With no
settings, it joins a running \`quorate up\`.
  QUORATE_INVENTORY    the inventory: a file, or a directory of files
  QUORATE_RUNBOOKS     directories with custom runbooks, separated by ":"
  QUORATE_ACTIONS      directories with custom actions, separated by ":"
  QUORATE_POLICY       the policy file, which controls who can start runs and make decisions
  QUORATE_TRUST        "everyone" to act for every caller; by default, only you and the policy's signers count
  QUORATE_STATE        the directory for the audit log
  QUORATE_AUDIT        an alternative location for the audit log
  QUORATE_NOTIFY       the notification channels
  QUORATE_HTTP         the addresses that http.request is allowed to use
  QUORATE_TEMPORAL_UI  the Temporal UI address, for links in notifications
  QUORATE_LISTEN       HOST:PORT for /healthz, /readyz and /metrics
  QUORATE_LOG          "json" to log in JSON format
  QUORATE_STOP_WAIT    how long shutdown (SIGTERM or Ctrl-C) waits for a member that is down (default 5m)`,
  flags: {
    inventory: { value: 'FILE', help: 'the inventory, instead of QUORATE_INVENTORY' },
  },
  async run({ flags, environment }) {
    const { runWorker } = await import('../../worker/main.ts')
    return knownCode(await runWorker(workerEnvironment(environment, flags.text('inventory'))))
  },
}

/** Returns the worker's settings. The user's settings take precedence over those of a running `quorate up`. */
export function workerEnvironment(environment: NodeJS.ProcessEnv, inventory?: string): NodeJS.ProcessEnv {
  const up = joinedUp(environment)
  return {
    ...(up !== undefined && {
      TEMPORAL_ADDRESS: up.address,
      TEMPORAL_NAMESPACE: up.namespace,
      QUORATE_STATE: up.state,
      QUORATE_TEMPORAL_UI: up.uiUrl,
      QUORATE_RUNBOOKS: up.runbooks,
      QUORATE_ACTIONS: up.actions,
      QUORATE_TRUST: up.command === 'local' ? undefined : 'lab',
    }),
    ...environment,
    QUORATE_INVENTORY: inventoryFile(inventory, environment),
  }
}

const knownCode = (code: number): ExitCode =>
  Object.values(exitCodes).find((known) => known === code) ?? exitCodes.failed
