import type { PlannedChange } from '../../../workflows/contract/plan.ts'
import type { SharedInventory, WorkerFiles } from './action.ts'
import { SshHost } from '../../host/ssh/hosts.ts'
import type { HttpRequest } from '../../common/http/client.ts'
import type { RemoteCommand, Exited, RemoteHost } from '../../host/ssh/remote-host.ts'

/** The changes that an action would have made, in order. */
export type ChangeRecord = ReturnType<typeof changeRecord>

/** Thrown to stop a preview that needs the result of a change, because planning makes no changes. */
class Previewed extends Error {
  override readonly name = 'Previewed'
}

export function changeRecord() {
  const changes: PlannedChange[] = []
  let noted: () => void = () => undefined
  const first = new Promise<void>((resolve) => (noted = resolve))
  return {
    changes,
    /** Resolves at the first change. */
    first,
    note(change: PlannedChange) {
      noted()
      if (changes.length < mostChanges) changes.push(change)
    },
  }
}

/** Caps the list in case an action repeats changes indefinitely. */
const mostChanges = 60

/** Adds a change to the list and stops the preview at that point. */
export function stopAt(record: ChangeRecord, change: PlannedChange): never {
  record.note(change)
  throw new Previewed('This change is not made during planning.')
}

/**
 * Wraps a host so that only commands marked `reads` are executed. A remote job is listed in the plan and treated as
 * successful, with unknown output.
 */
export function previewHost(host: RemoteHost, record: ChangeRecord): RemoteHost {
  const { name, address, workDir } = host
  const command = (asked: RemoteCommand): PlannedChange => {
    const shown = asked.shown ?? asked.argv
    const argv = asked.privileged === true && host instanceof SshHost ? host.privilegedArgv(shown) : shown
    return commandChange(name, { ...asked, argv })
  }
  return {
    name,
    address,
    workDir,
    readFrom: host,
    exec: async (asked) => (asked.reads === true ? host.exec(asked) : stopAt(record, command(asked))),
    job: async (_key, asked) => {
      const { edits } = asked
      record.note(edits ? { kind: 'edit', host: name, ...edits } : command({ ...asked, privileged: true }))
      return notDone
    },
    refuseTransfer: (what) => stopAt(record, { kind: 'transfer', host: name, what }),
  }
}

const notDone: Exited = {
  code: 0,
  get stdout() {
    return unknownOutput()
  },
  get stderr() {
    return unknownOutput()
  },
}

function unknownOutput(): never {
  throw new Previewed('The output of a command is not known until it runs.')
}

export function previewFiles(record: ChangeRecord, shared?: SharedInventory): WorkerFiles {
  return {
    replace: async (path) => record.note({ kind: 'file', path }),
    shared: shared && {
      ...shared,
      async keep({ says, isWritten }) {
        if (!isWritten)
          record.note({ kind: 'call', host: 'the audit log', call: 'store inventory change', request: says })
      },
      noteWritten: async () => undefined,
    },
  }
}

/** Describes a command for a plan. `host` is where it would run. */
export function commandChange(
  host: string,
  { argv, stdin = '' }: Pick<RemoteCommand, 'argv' | 'stdin'>,
): PlannedChange {
  return { kind: 'command', host, argv, stdinBytes: Buffer.byteLength(stdin) }
}

/** Describes a state-changing request for a plan. Omits the headers, which can contain secrets. */
export function httpChange({ method, url, shownQuery, body = '' }: HttpRequest): PlannedChange {
  const { host, origin, pathname } = new URL(url)
  const call = `${method} ${origin}${pathname}${shownQuery ? `?${shownQuery}` : ''}`
  return { kind: 'call', host, call, request: body }
}
