import { z } from 'zod'
import { shellScript } from '../common/shell-script.ts'
import { type ActionContext, defineAction } from '../engine/action/action.ts'
import { jobKey } from '../engine/action/job-key.ts'
import { forgetJob } from '../host/ssh/forget-job.ts'
import type { RemoteCommand } from '../host/ssh/remote-host.ts'
import { runChanging } from './command.ts'
import { commandInput } from './command-input.ts'
import { fileDifference } from './file-difference.ts'
import { fileWritable, ownerExists, validatorExists } from './file-preconditions.ts'
import { keptDirectory, longestFile, readFileState, stepMark } from './file-state.ts'
import { commandLineOf, type EarlyStop } from './script-command.ts'
import { otherSideAgrees } from './preconditions.ts'
import { ActionError } from '../common/failure.ts'

const place = {
  host: z.string().describe('The host that the file is on'),
  path: z
    .string()
    .max(1024)
    // oxlint-disable-next-line no-control-regex -- the pattern exists to reject them
    .regex(/^(\/(?!\.\.?(\/|$))[^/\x00-\x1f]+)+$/, 'must be an absolute file path without . or .. components')
    .describe('The absolute path of the file. Symbolic links are followed'),
}

const output = z.strictObject({ changed: z.boolean().describe('Whether this step changed the file') })

export const fileWrite = defineAction({
  name: 'file.write',
  title: 'write a file',
  doc: 'Writes text to a file on a host, unless the file is already in the desired state. The file is replaced atomically. If the file is itself a mount point, as in a container, it is overwritten in place instead. The original is saved under `files/` in the work directory of the host, for file.restore. A plan shows the diff, but hides the existing lines if the file is not world-readable. The content is stored in the audit log, so it must not contain secrets.',
  effect: 'change',
  mayDisrupt: true,
  needs: ['host'],
  unattended: true,
  subject: ['host', 'path'],
  input: z.strictObject({
    ...place,
    content: z
      .string()
      .max(longestFile)
      .refine((text) => Buffer.byteLength(text) <= longestFile, 'must not exceed 256 KiB')
      .describe('The content of the file, up to 256 KiB of UTF-8'),
    mode: z
      .string()
      .regex(/^[0-7]{3,4}$/, "must be a quoted octal number, such as '0644'")
      .optional()
      .describe(
        "The file mode as a quoted octal number, such as '0640'. By default, an existing file keeps its mode and a new file gets 0644",
      ),
    owner: z
      .string()
      .regex(/^\w[\w.-]{0,31}(:\w[\w.-]{0,31})?$/, 'must be USER or USER:GROUP')
      .optional()
      .describe(
        'USER or USER:GROUP. By default, an existing file keeps its owner and a new file is owned by the user that writes it',
      ),
    validate: commandInput.run
      .optional()
      .describe(
        'A command that validates the content before the file is replaced, such as [nginx, -t, -c]. The command receives the path of a temporary file as its last argument. In a script, the path is "$1"',
      ),
    stopOnError: commandInput.stopOnError,
  }),
  output,
  oneChange: true,
  example: { host: 'host-1', path: '/etc/motd', content: 'Maintenance until 04:00\n', mode: '0644' },
  preconditions: [fileWritable, ownerExists, validatorExists, otherSideAgrees],
  probe: async (asked, context) => {
    const { file, writtenByStep } = await readFileState(asked, context)
    if (typeof file === 'string' || fileDifference(file, asked).length > 0) return undefined
    if (writtenByStep) await forgetJob(context.host(asked.host), jobKey(context))
    return { changed: writtenByStep }
  },
  run: async (asked, context) => {
    const { host, path, content, mode = '', owner = '', validate = [] } = asked
    const { file } = await readFileState(asked, context)
    if (file === 'other') throw new ActionError(`${path} on ${host} is not a regular file.`)
    const { argv: check, stopsEarly } = commandLineOf(
      { run: validate, stopOnError: asked.stopOnError },
      context,
      ['validate'],
    )
    const words = [path, keptDirectory(asked, context), stepMark(context), mode, owner, ...check]
    const command = {
      argv: ['sh', '-c', writeScript, 'write', ...words],
      stdin: content,
      edits: { path, difference: fileDifference(file === 'none' ? undefined : file, asked) },
    }
    return changeFile(context, host, command, stopsEarly)
  },
})

export const fileRestore = defineAction({
  name: 'file.restore',
  title: 'restore a file',
  doc: 'Undoes file.write. Restores the content, mode and owner that the file had before this run first wrote it, or removes the file if the run created it. Does nothing if the run has not written the file. The replaced file is saved under `files/` in the work directory of the host.',
  effect: 'change',
  mayDisrupt: true,
  needs: ['host'],
  unattended: true,
  subject: ['host', 'path'],
  input: z.strictObject(place),
  output,
  oneChange: true,
  example: { host: 'host-1', path: '/etc/motd' },
  preconditions: [otherSideAgrees],
  probe: async (asked, context) => {
    const { writtenByRun, writtenByStep } = await readFileState(asked, context)
    if (writtenByRun) return undefined
    if (writtenByStep) await forgetJob(context.host(asked.host), jobKey(context))
    return { changed: writtenByStep }
  },
  run: (asked, context) =>
    changeFile(context, asked.host, {
      argv: ['sh', '-c', restoreScript, 'restore', keptDirectory(asked, context), stepMark(context)],
    }),
})

/** Runs the job and then clears its state, because a step that is rerun after an undo must change the file again. */
async function changeFile(
  context: ActionContext,
  host: string,
  command: RemoteCommand,
  stopsEarly?: EarlyStop,
): Promise<z.output<typeof output>> {
  await runChanging(
    { host, command, stopsEarly, exitCodes: {}, read: () => null, readEnd: () => null },
    context,
  )
  await forgetJob(context.host(host), jobKey(context))
  return { changed: true }
}

const writeScript = shellScript('custom/file-write.sh')
const restoreScript = shellScript('custom/file-restore.sh')
