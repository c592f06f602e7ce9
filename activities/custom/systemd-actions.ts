import { z } from 'zod'
import { parseDuration } from '../../dsl/util/duration.ts'
import { ActionError } from '../common/failure.ts'
import { type ActionContext, defineAction } from '../engine/action/action.ts'
import { readUnitState } from '../host/systemd/unit.ts'
import { changeUnit, findUnitChange, type UnitVerb } from './systemd-control.ts'
import {
  type UnitAddress,
  unitExists,
  unitInstallable,
  unitReloadable,
  unitStartable,
  withoutSystemd,
} from './systemd-preconditions.ts'

/**
 * Actions for any systemd unit. They have no `cluster` input, so the engine applies the guard of the run's cluster to
 * every host that belongs to a cluster, and to no other (`withGuardedCluster`).
 */

const ofUnit = z.strictObject({
  host: z.string().describe('The host'),
  unit: z
    .string()
    .max(255)
    // systemctl would expand a pattern to several units. Source: systemd.unit(5); "Parameter Syntax" in systemctl(1).
    .regex(/^\w[\w:.@\\-]*$/, 'must be the name of one unit, such as nginx or nginx.service')
    .describe('The name of the unit. The suffix .service is optional'),
})

const ofRunningUnit = ofUnit.extend({
  stable: z
    .union([z.string().regex(/^(\d{1,4}ms|[12]?\d{1,2}s|[1-5]m)$/), z.int().min(0).max(300_000)])
    .default('2s')
    .describe(
      'How long the unit must then stay active, such as 500ms, 30s or at most 5m. A number means milliseconds',
    ),
})

const example = { host: 'host-1', unit: 'nginx' }

const changing = (verb: UnitVerb) =>
  ({
    needs: ['host'],
    unattended: true,
    subject: ['host'],
    output: z.strictObject({ changed: z.boolean().describe('Whether this step changed the unit') }),
    example,
    timeoutMs: 600_000,
    oneChange: true,
    probe: (asked: UnitAddress, context: ActionContext) => findUnitChange(verb, asked, context),
    run: ({ stable = 0, ...asked }: UnitAddress & { stable?: string | number }, context: ActionContext) =>
      changeUnit(
        verb,
        { ...asked, stableMs: typeof stable === 'number' ? stable : (parseDuration(stable) ?? 0) },
        context,
      ),
  }) as const

const guarded =
  'If the host belongs to a cluster, only a run on that cluster can do this, and the guard first checks that the cluster can tolerate losing the member on that host.'
const checked =
  'If its unit files have changed, systemd rereads them first. The step fails with the end of the journal unless the unit stays active. A oneshot service only has to succeed.'

export const systemdStatus = defineAction({
  name: 'systemd.status',
  title: 'check the unit',
  doc: 'Reports the state of a systemd unit. An active unit may not be serving requests yet.',
  effect: 'read',
  needs: ['host'],
  subject: ['host'],
  input: ofUnit,
  output: z.strictObject({
    exists: z.boolean().describe('Whether the host has the unit'),
    active: z.boolean().describe('Whether the unit is active or reloading'),
    state: z.string().describe("systemd's ActiveState, such as active, activating, inactive or failed"),
    subState: z.string().describe("systemd's SubState, such as running, exited or auto-restart"),
    result: z.string().describe("systemd's Result, such as success, exit-code or oom-kill"),
    restarts: z.int().describe('How often systemd has restarted the unit by itself'),
    enabled: z.boolean().describe('Whether the unit is enabled to start at boot'),
  }),
  example,
  async run({ host, unit }, context) {
    const state = await readUnitState(context.host(host), unit)
    if (state === undefined) throw new ActionError(withoutSystemd(host))
    const { load, active, sub, result, restarts, enablement } = state
    return {
      exists: load !== 'not-found',
      active: active === 'active' || active === 'reloading',
      state: active,
      subState: sub,
      result,
      restarts,
      enabled: enablement === 'enabled',
    }
  },
})

export const systemdStart = defineAction({
  name: 'systemd.start',
  ...changing('start'),
  title: 'start the unit',
  doc: `Starts a systemd unit, unless it is running. Resets its start limit. ${checked}`,
  effect: 'change',
  mayDisrupt: true,
  input: ofRunningUnit,
  preconditions: [unitStartable],
})

export const systemdStop = defineAction({
  name: 'systemd.stop',
  ...changing('stop'),
  title: 'stop the unit',
  doc: `Stops a systemd unit, unless it is stopped. ${guarded}`,
  effect: 'disrupt',
  input: ofUnit,
  preconditions: [unitExists],
})

export const systemdRestart = defineAction({
  name: 'systemd.restart',
  ...changing('restart'),
  title: 'restart the unit',
  doc: `Restarts a systemd unit once, even if the worker fails during the step. A stopped unit is started, and its start limit is reset. ${guarded} ${checked} The member may not have rejoined by then, so add a gate.`,
  effect: 'disrupt',
  input: ofRunningUnit,
  preconditions: [unitStartable],
})

export const systemdReload = defineAction({
  name: 'systemd.reload',
  ...changing('reload'),
  title: 'reload the unit',
  doc: `Makes a running systemd unit reread its configuration. If a member stops serving as a result, the run pauses before it changes another host. ${checked}`,
  effect: 'change',
  mayDisrupt: true,
  input: ofRunningUnit,
  preconditions: [unitReloadable],
})

export const systemdEnable = defineAction({
  name: 'systemd.enable',
  ...changing('enable'),
  title: 'enable the unit',
  doc: 'Makes a systemd unit start at boot. Does not start it now.',
  effect: 'change',
  input: ofUnit,
  preconditions: [unitInstallable],
})

export const systemdDisable = defineAction({
  name: 'systemd.disable',
  ...changing('disable'),
  title: 'disable the unit',
  doc: 'Keeps a systemd unit from starting at boot. Does not stop it.',
  effect: 'change',
  input: ofUnit,
  preconditions: [unitInstallable],
})
