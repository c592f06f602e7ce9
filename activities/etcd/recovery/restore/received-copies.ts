import { canonicalText } from '../../../../dsl/util/canonical.ts'
import { recordOf } from '../../../../dsl/util/json.ts'
import { asJson, tryParseJson } from '../../../common/as-json.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import { plainName } from '../../../host/files/shell-functions.ts'
import { readTextOnHost } from '../../../host/inspect/text-on-host.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { hostFiles } from '../../backup/snapshots/files.ts'
import { receivedDirectory } from '../../access/host/places.ts'

/** Returns the directory for the run's snapshot after its leases have been replaced. */
export const editedDirectory: typeof receivedDirectory = (host, context) =>
  `${receivedDirectory(host, context)}.edited`

/** Returns the path of the snapshot that `survivor.try` takes in this run. */
export function survivorSnapshot(
  host: RemoteHost,
  cluster: string,
  { run }: Pick<ActionContext, 'run'>,
): string {
  return `${host.workDir}/backups/${plainName(`${cluster}-survivor-${host.name}-${run.key}.db`)}`
}

interface Sending {
  readonly to: readonly string[]
}

/** Writes a note with the input and output of the run's last snapshot distribution to the first destination host. */
export async function noteSent(context: ActionContext, asked: Sending, output: object): Promise<void> {
  const { host, path } = noteOf(context, asked)
  const text = JSON.stringify({ asked: canonicalText(asJson(asked)), output })
  await hostFiles(host, context.signal).put(path, Buffer.from(text))
}

/** Returns the stored output if it was produced from the same inputs. */
export async function readSent(context: ActionContext, asked: Sending): Promise<unknown> {
  const { host, path } = noteOf(context, asked)
  const noted = recordOf(tryParseJson((await readTextOnHost(host, path)) ?? ''))
  return noted['asked'] === canonicalText(asJson(asked)) ? noted['output'] : undefined
}

/** Returns the note's location. It is outside the run's directory, because that directory is copied to other hosts. */
function noteOf(context: ActionContext, { to: [first = ''] }: Sending) {
  const host = context.host(first)
  return { host, path: `${receivedDirectory(host, context)}.sent` }
}
