import { existsSync, realpathSync } from 'node:fs'
import { join, resolve } from 'node:path'
import type { HostsLab } from '../../../lab/hosts/handle.ts'
import { type FlagSpec, type Invocation, UsageError } from '../../command.ts'
import { homeDirectory } from '../../home.ts'

export const directoryFlag: FlagSpec = {
  type: 'string',
  value: 'DIR',
  help: 'the directory of the lab; each lab needs its own',
}

/** Returns the directory of the lab as a running lab names it: absolute and without symbolic links. */
export function directoryOf({ flags, environment }: Pick<Invocation, 'flags' | 'environment'>): string {
  const directory = resolve(flags.text('directory') ?? join(homeDirectory(environment), 'hosts-lab'))
  return existsSync(directory) ? realpathSync(directory) : directory
}

/** Returns the lab in the directory. Throws an error if none is running. */
export async function findRunningLab(invocation: Invocation): Promise<HostsLab> {
  const { requireHostsLab } = await import('../../../lab/hosts/requirements.ts')
  requireHostsLab()
  const { runningHostsLab } = await import('../../../lab/hosts/handle.ts')
  const lab = runningHostsLab(directoryOf(invocation))
  if (lab === undefined)
    throw new UsageError('No hosts lab is running. Start one with `quorate lab hosts up`.')
  return lab
}

/** Splits the value of a flag at its commas. */
export const listIn = (text = ''): readonly string[] => text.split(',').filter((word) => word !== '')
