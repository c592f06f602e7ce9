import type { Command } from '../command.ts'
import { type ExitCode, exitCodes } from '../exit-codes.ts'
import { joinedUp } from '../home.ts'
import { inventoryFile } from '../files/inventory-file.ts'

export const worker: Command = {
  name: 'worker',
  usage: '[--inventory FILE]',
  summary: 'run a worker until Ctrl-C',
  details: `The worker polls the task queue "quorate" at TEMPORAL_ADDRESS. All settings of Temporal's own tools work too. Without
settings it joins a running \`quorate up\`.
  QUORATE_INVENTORY    the inventory: a file, or a directory of files
  QUORATE_RUNBOOKS     directories with more runbooks, separated by ":"
  QUORATE_ACTIONS      directories with your own actions, separated by ":"
  QUORATE_POLICY       the file that says who may decide
  QUORATE_STATE        the directory of the record
  QUORATE_AUDIT        another place for the record
  QUORATE_NOTIFY       the channels for notices
  QUORATE_HTTP         the addresses that http.request may use
  QUORATE_TEMPORAL_UI  the address of the UI, for links in notices
  QUORATE_LISTEN       HOST:PORT for /healthz, /readyz and /metrics
  QUORATE_LOG          "json" for a log in JSON
  QUORATE_STOP_WAIT    how long SIGTERM and Ctrl-C wait for a member that is down; 5m`,
  flags: {
    inventory: { type: 'string', value: 'FILE', help: 'the inventory, instead of QUORATE_INVENTORY' },
  },
  positionals: { min: 0, max: 0 },
  async run({ flags, environment }) {
    const { runWorker } = await import('../../worker/main.ts')
    return knownCode(await runWorker(workerEnvironment(environment, flags.text('inventory'))))
  },
}

/** Returns the settings of the worker. Those of the person take precedence over those of the running `quorate up`. */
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
    }),
    ...environment,
    QUORATE_INVENTORY: inventoryFile(inventory, environment),
  }
}

const knownCode = (code: number): ExitCode =>
  Object.values(exitCodes).find((known) => known === code) ?? exitCodes.failed
