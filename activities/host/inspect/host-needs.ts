import { type Answer, unknown, unlessProblems } from '../../common/answer.ts'
import { type RemoteHost, whyFailed } from '../ssh/remote-host.ts'
import { shellScript } from '../../common/shell-script.ts'

/** The programs that a change runs on a host, and the files and directories that it writes or creates there. */
export interface HostNeeds {
  readonly programs?: readonly string[]
  readonly writable?: readonly string[]
}

/** Checks in one round trip that a host has the programs and that the paths are writable. Changes nothing. */
export async function checkHostNeeds(
  host: RemoteHost,
  { programs = [], writable = [] }: HostNeeds,
): Promise<Answer> {
  const words = [
    ...programs.flatMap((name) => ['program', name]),
    ...writable.flatMap((path) => ['path', path]),
  ]
  const ran = await host.exec({
    reads: true,
    privileged: true,
    argv: ['sh', '-c', script, 'needs', ...words],
  })
  const found = ran.stdout.split('\n').filter(Boolean)
  if (ran.code !== 0 || found.length !== programs.length + writable.length)
    return unknown(`Could not determine whether ${host.name} is ready: ${whyFailed(ran)}.`)
  return unlessProblems([
    ...programs.map((name, at) =>
      found[at] === 'ok' ? undefined : `${name} was not found on ${host.name}. Install it.`,
    ),
    ...writable.map((path, at) => {
      const state = found[programs.length + at]
      if (state === 'ok') return undefined
      return state === 'full'
        ? `The file system containing ${path} on ${host.name} is full. Free up some space.`
        : `${path} on ${host.name} is not writable. Check its permissions and whether its file system is read-only.`
    }),
  ])
}

const script = shellScript('host/inspect/host-needs.sh')
