import { sha256Of } from '../../common/sha256.ts'
import type { HostScope } from '../../host/ssh/hosts.ts'
import type { Exited } from '../../host/ssh/remote-host.ts'

/** Results of read-only commands. They are valid as long as nothing changes on the hosts. */
export type SharedReads = Map<string, { readonly sentAt: number; readonly exited: Promise<Exited> }>

type Share = NonNullable<HostScope['share']>

/**
 * Lets one check reuse the command results of other checks, unless they are too old. A check that repeats a command
 * expects a fresh result. A check's second call can therefore reuse only the result of another check's second call.
 */
export function sharingReads(answers: SharedReads, maxSeconds = Infinity): Share {
  const looks = new Map<string, number>()
  return ({ name, address }, command, exec) => {
    if (command.reads !== true || command.onPrint || command.onStdout) return exec()
    const asked = sha256Of(JSON.stringify([name, address, command]))
    const look = (looks.get(asked) ?? 0) + 1
    looks.set(asked, look)
    const [known, sentAt] = [answers.get(`${look} ${asked}`), process.uptime()]
    const answer = known && sentAt - known.sentAt <= maxSeconds ? known : { sentAt, exited: exec() }
    answers.set(`${look} ${asked}`, answer)
    return answer.exited
  }
}

/**
 * Shares reads between the probe, the preconditions, the guard and the action of one step, which mostly ask the same.
 * Sharing ends with the step's first change, and a result is reused for a second at most. Returns a function that
 * starts one of these parts.
 */
export function stepReads(hasChanged: () => boolean): () => Share {
  const answers: SharedReads = new Map()
  // A read-only action does not record its commands, although it may start a temporary process.
  let hasRun = false
  return () => {
    const share = sharingReads(answers, 1)
    return (host, command, exec) => {
      hasRun ||= command.reads !== true
      if (!hasRun && !hasChanged()) return share(host, command, exec)
      answers.clear()
      return exec()
    }
  }
}
