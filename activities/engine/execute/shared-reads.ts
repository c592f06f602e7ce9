import { createHash } from 'node:crypto'
import type { Exited, RemoteHost } from '../../host/ssh/remote-host.ts'

/** Cached results of read-only commands. They are valid as long as nothing changes on the hosts. */
export type SharedReads = Map<string, Promise<Exited>>

/**
 * Returns a host wrapper that lets one check reuse the command results of other checks. A check that repeats a command
 * expects a fresh result. A check's second call can therefore reuse only the result of another check's second call.
 */
export function sharingReads(answers: SharedReads): (host: RemoteHost) => RemoteHost {
  const looks = new Map<string, number>()
  return (host) => ({
    ...host,
    exec(command) {
      if (command.reads !== true) return host.exec(command)
      const asked = JSON.stringify([host.name, host.address, command.argv, command.stdin, command.privileged])
      const look = (looks.get(asked) ?? 0) + 1
      looks.set(asked, look)
      const key = `${look} ${createHash('sha256').update(asked).digest('base64')}`
      const answer = answers.get(key) ?? host.exec(command)
      answers.set(key, answer)
      return answer
    },
  })
}
