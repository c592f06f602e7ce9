import { ActionError } from '../../common/failure.ts'
import { inShell, shellScript } from '../../common/shell-script.ts'
import { type RemoteHost, whyFailed } from '../ssh/remote-host.ts'

/** A unit's properties, in systemd's words. Source: org.freedesktop.systemd1(5), and `is-enabled` in systemctl(1). */
export interface UnitState {
  readonly load: string
  readonly active: string
  readonly sub: string
  readonly result: string
  readonly restarts: number
  readonly canReload: boolean
  /** True if systemd has yet to finish a start, stop or reload. */
  readonly hasJob: boolean
  /** The output of `systemctl is-enabled`. */
  readonly enablement: string
}

/** Returns undefined if systemd does not manage the host. Throws `ActionError` if the state is unknown. */
export async function readUnitState(host: RemoteHost, unit: string): Promise<UnitState | undefined> {
  const ran = await host.exec({ argv: inShell('unit', stateScript, unit), reads: true, privileged: true })
  if (ran.code === 3) return undefined
  const lines = ran.stdout.split('\n')
  const value = (name: string) =>
    lines.find((line) => line.startsWith(`${name}=`))?.slice(name.length + 1) ?? ''
  if (ran.code !== 0 || value('ActiveState') === '')
    throw new ActionError(`Could not read the state of ${unit} on ${host.name}: ${whyFailed(ran)}.`)
  return {
    load: value('LoadState'),
    active: value('ActiveState'),
    sub: value('SubState'),
    result: value('Result'),
    restarts: Number(value('NRestarts')),
    canReload: value('CanReload') === 'yes',
    hasJob: !['', '0'].includes(value('Job')),
    enablement: value('IsEnabled'),
  }
}

export const isUnitStopped = ({ active, hasJob }: UnitState): boolean =>
  (active === 'inactive' || active === 'failed') && !hasJob

const stateScript = shellScript('host/systemd/state.sh')

/** Prints the end of a unit's journal. See log.sh for the arguments. */
export const journalScript = shellScript('host/systemd/log.sh')
