import { resolveCommand, type ResolvedCommand } from '../command.ts'
import { actions } from './actions.ts'
import { alerts } from './alerts.ts'
import { auditCommands } from './audit/all.ts'
import { chatopsCommands } from './chatops/all.ts'
import { cancel, decisions } from './decisions.ts'
import { completionCommand } from './completion.ts'
import { demo } from './demo.ts'
import { docs } from './docs.ts'
import { doctor } from './doctor.ts'
import { evalCommand } from './eval.ts'
import { fleet } from './fleet.ts'
import { helpCommand } from './help.ts'
import { inventoryDiff, inventoryForget } from './inventory-changes.ts'
import { inventoryCheck } from './inventory-check.ts'
import { inventoryImport } from './inventory-import.ts'
import { init } from './init.ts'
import { labHosts } from './lab/hosts.ts'
import { link } from './link.ts'
import { key } from './key.ts'
import { lint } from './lint.ts'
import { logs } from './logs.ts'
import { orLocal, withInventoryCheck } from './local.ts'
import { newCommand } from './new.ts'
import { plan } from './plan.ts'
import { policyCommands } from './policy.ts'
import { run } from './run.ts'
import { runbooks } from './runbooks.ts'
import { runs } from './runs.ts'
import { schema } from './schema.ts'
import { schedule, schedules, unschedule } from './schedule.ts'
import { show, watch } from './show.ts'
import { down, up } from './up.ts'
import { test } from './test.ts'
import { version } from './version.ts'
import { worker } from './worker.ts'
import { serve } from './serve.ts'
import { cliPlugins } from '../plugins.ts'
import { installCommands } from './install.ts'
import { mcp } from './mcp.ts'

/** All commands, in the order of the reference. */
export const commands: readonly ResolvedCommand[] = [
  demo,
  up,
  orLocal('lists', down),
  ...installCommands,
  worker,
  withInventoryCheck(serve),
  withInventoryCheck(doctor, 'lists'),
  init,
  newCommand,
  lint,
  test,
  evalCommand,
  runbooks,
  actions,
  orLocal('starts', plan, 'starts'),
  orLocal('starts', run, 'starts'),
  withInventoryCheck(link),
  orLocal('lists', runs, 'follows'),
  orLocal('shows', show, 'follows'),
  orLocal('continues', watch, 'follows'),
  orLocal('shows', logs, 'follows'),
  orLocal('starts', fleet, 'starts'),
  withInventoryCheck(schedule),
  withInventoryCheck(schedules, 'lists'),
  withInventoryCheck(unschedule),
  ...decisions.map((command) => orLocal('continues', command, 'follows')),
  key,
  ...policyCommands,
  ...chatopsCommands,
  alerts,
  withInventoryCheck(mcp),
  ...auditCommands.map((command) => orLocal('lists', command, 'reads')),
  orLocal('continues', cancel, 'follows'),
  ...Object.values(cliPlugins).flatMap((plugin) => plugin.commands ?? []),
  inventoryImport,
  inventoryCheck,
  orLocal('lists', inventoryDiff, 'reads'),
  orLocal('lists', inventoryForget, 'reads', 'continues'),
  ...labHosts,
  schema,
  docs,
  version,
  completionCommand(() => commands),
  helpCommand(() => commands),
].map(resolveCommand)
