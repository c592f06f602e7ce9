import { no, unknown, yes, type Answer } from '../common/answer.ts'
import { shellScript } from '../common/shell-script.ts'
import type { ActionContext, Precondition } from '../engine/action/action.ts'
import { checkHostNeeds } from '../host/inspect/host-needs.ts'
import { whyFailed } from '../host/ssh/remote-host.ts'
import type { FileAddress } from './file-state.ts'

export const fileWritable: Precondition<FileAddress> = {
  name: 'file-writable',
  requires: 'The path is a regular file or does not exist yet, and its directory exists and is writable.',
  inputs: ['host', 'path'],
  check: ({ host, path }, context) => findObstacle(context, host, ['path', path]),
}

export const ownerExists: Precondition<{ readonly host: string; readonly owner?: string | undefined }> = {
  name: 'owner-exists',
  requires: 'The user and group in `owner` exist on the host.',
  inputs: ['host', 'owner'],
  check: async ({ host, owner }, context) =>
    owner === undefined ? yes : findObstacle(context, host, ['owner', ...owner.split(':')]),
}

export const validatorExists: Precondition<{
  readonly host: string
  readonly validate?: string | readonly string[] | undefined
}> = {
  name: 'validator-exists',
  requires: 'The program in `validate` is installed on the host.',
  inputs: ['host', 'validate'],
  establishedBy: ['file.write'],
  check: async ({ host, validate }, context) =>
    typeof validate === 'object'
      ? checkHostNeeds(context.host(host), { programs: validate.slice(0, 1) })
      : yes,
}

async function findObstacle(context: ActionContext, host: string, words: readonly string[]): Promise<Answer> {
  const argv = ['sh', '-c', script, 'obstacle', ...words]
  const ran = await context.host(host).exec({ argv, reads: true, privileged: true })
  if (ran.code === 0) return yes
  return ran.code === 3
    ? no(`On ${host}, ${ran.stdout.trim()}`)
    : unknown(`Could not determine whether the file can be written on ${host}: ${whyFailed(ran)}.`)
}

const script = shellScript('custom/file-obstacle.sh')
