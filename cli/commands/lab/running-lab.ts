import { existsSync, realpathSync } from 'node:fs'
import { join, resolve } from 'node:path'
import type { HostsLab } from '../../../lab/hosts/handle.ts'
import { type Invocation, UsageError } from '../../command.ts'
import { homeDirectory } from '../../home.ts'

export const directoryFlag = { value: 'DIR', help: 'the lab directory; each lab needs its own' }

/** Returns the lab directory in the form that a running lab records: absolute, with symbolic links resolved. */
export function labDirectory({ flags, environment }: Pick<Invocation, 'flags' | 'environment'>): string {
  const directory = resolve(flags.text('directory') ?? join(homeDirectory(environment), 'hosts-lab'))
  return existsSync(directory) ? realpathSync(directory) : directory
}

/** Returns the lab running in the directory. Throws if there is none. */
export async function findRunningLab(invocation: Invocation): Promise<HostsLab> {
  const { requireHostsLab } = await import('../../../lab/hosts/requirements.ts')
  requireHostsLab()
  const { runningHostsLab } = await import('../../../lab/hosts/handle.ts')
  const lab = runningHostsLab(labDirectory(invocation))
  if (lab === undefined)
    throw new UsageError('No hosts lab is running. Start one with `quorate lab hosts up`.')
  return lab
}

/** Splits a comma-separated flag value. */
export const splitCommas = (text = ''): readonly string[] => text.split(',').filter((word) => word !== '')
