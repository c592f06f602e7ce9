import { no, unknown, yes } from '../common/answer.ts'
import { attempt } from '../common/failure.ts'
import type { Precondition } from '../engine/action/action.ts'
import { isUnitStopped, readUnitState, type UnitState } from '../host/systemd/unit.ts'

export type UnitAddress = Readonly<Record<'host' | 'unit', string>>

export const withoutSystemd = (host: string): string =>
  `${host} does not run systemd. Use host.run.change or host.run.disrupt with the commands of its service manager.`

/** Every precondition of a unit includes that it exists. `obstacle` returns a sentence about an existing unit. */
function ofUnit(
  head: Pick<Precondition<UnitAddress>, 'name' | 'requires' | 'establishedBy'>,
  obstacle: (state: UnitState, subject: string) => string | undefined,
): Precondition<UnitAddress> {
  return {
    establishedBy: ['file.write'],
    ...head,
    inputs: ['host', 'unit'],
    async check({ host, unit }, context) {
      const read = await attempt(() => readUnitState(context.host(host), unit))
      if ('why' in read) return unknown(read.why)
      const state = read.value
      if (state === undefined) return no(withoutSystemd(host))
      // A unit keeps running after its file has been removed.
      if (state.load === 'not-found' && isUnitStopped(state))
        return no(
          `${host} has no unit ${unit}. Check the name with "systemctl list-unit-files", or install it.`,
        )
      const why = obstacle(state, `${unit} on ${host}`)
      return why === undefined ? yes : no(why)
    },
  }
}

const whyMasked = ({ load }: UnitState, subject: string): string | undefined =>
  load === 'masked' ? `${subject} is masked. Find out why, then run "systemctl unmask" there.` : undefined

export const unitExists = ofUnit(
  { name: 'unit-exists', requires: 'The host runs systemd and has the unit.' },
  () => undefined,
)

export const unitStartable = ofUnit(
  { name: 'unit-startable', requires: 'The host runs systemd and has the unit, which is not masked.' },
  whyMasked,
)

export const unitReloadable = ofUnit(
  {
    name: 'unit-reloadable',
    requires: 'The host runs systemd, and the unit is running and supports reloading.',
    establishedBy: ['file.write', 'systemd.start', 'systemd.restart'],
  },
  (state, subject) => {
    if (!state.canReload) return `${subject} cannot be reloaded. Use systemd.restart.`
    return isUnitStopped(state) ? `${subject} is not running. Use systemd.start.` : undefined
  },
)

/** `systemctl enable` and `disable` can succeed for these units without changing anything. Source: systemctl(1). */
const fixedAtBoot = new Set(['static', 'generated', 'transient'])

export const unitInstallable = ofUnit(
  {
    name: 'unit-installable',
    requires: 'The host runs systemd and has the unit, which has an [Install] section and is not masked.',
  },
  (state, subject) =>
    fixedAtBoot.has(state.enablement)
      ? `${subject} is ${state.enablement}, so it cannot be enabled or disabled. Give it an [Install] section, or name the unit that starts it.`
      : whyMasked(state, subject),
)
