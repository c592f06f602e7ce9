import { createHash } from 'node:crypto'
import type { Exited, RemoteHost } from '../../host/ssh/remote-host.ts'

/** The answers of hosts to commands that only read. They hold as long as nobody changes anything. */
export type SharedReads = Map<string, Promise<Exited>>

/**
 * Returns a function that makes the hosts of one check use the answers that other checks have got. A check that repeats a
 * command wants a second look, so it only gets the second answer of another.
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
