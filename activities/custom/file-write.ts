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
import { otherSideAgrees } from './preconditions.ts'
import { ActionError } from '../common/failure.ts'

const place = {
  host: z.string().describe('The host that has the file'),
  path: z
    .string()
    .max(1024)
    // oxlint-disable-next-line no-control-regex -- they are what is refused
    .regex(/^(\/(?!\.\.?(\/|$))[^/\x00-\x1f]+)+$/, 'must be an absolute path of a file, without . and ..')
    .describe('The absolute path of the file. A symbolic link is followed'),
}

const output = z.strictObject({ changed: z.boolean().describe('Whether this step has changed the file') })

export const fileWrite = defineAction({
  name: 'file.write',
  title: 'write a file',
  doc: 'Writes a text to a file on a host, unless the file is as wanted already. Readers see the former file or the whole text; only a file that is itself mounted, as in a container, is overwritten in place. The former file is kept below `files/` in the work directory of the host, for file.restore. A plan shows the difference, without the former lines of a file that not everybody may read. The text is in the record, so it must not contain secrets.',
  effect: 'change',
  subject: ['host', 'path'],
  input: z.strictObject({
    ...place,
    content: z
      .string()
      .max(longestFile)
      .refine((text) => Buffer.byteLength(text) <= longestFile, 'must have at most 256 KiB')
      .describe('The text, at most 256 KiB in UTF-8'),
    mode: z
      .string()
      .regex(/^[0-7]{3,4}$/, "must be in octal and in quotes, such as '0644'")
      .optional()
      .describe(
        "The mode in octal and in quotes, such as '0640'. Default: it stays, and a created file gets 0644",
      ),
    owner: z
      .string()
      .regex(/^\w[\w.-]{0,31}(:\w[\w.-]{0,31})?$/, 'must be USER or USER:GROUP')
      .optional()
      .describe(
        'USER or USER:GROUP. Default: it stays, and a created file belongs to the user that writes it',
      ),
    validate: commandInput.run
      .optional()
      .describe(
        'A command that checks the text before it is put in place, such as [nginx, -t, -c]. It gets the path of a temporary file as its last argument; a script reads it as "$1"',
      ),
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
    const check = typeof validate === 'string' ? ['sh', '-c', validate, 'validate'] : validate
    const words = [path, keptDirectory(asked, context), stepMark(context), mode, owner, ...check]
    return changeFile(context, host, {
      argv: ['sh', '-c', writeScript, 'write', ...words],
      stdin: content,
      edits: { path, difference: fileDifference(file === 'none' ? undefined : file, asked) },
    })
  },
})

export const fileRestore = defineAction({
  name: 'file.restore',
  title: 'bring back a file',
  doc: 'The undo of file.write. Brings back the file as it was before this run first wrote it, with its mode and owner, or removes a file that the run has created. Does nothing if the run has not written the file. The file that it replaces is kept below `files/` in the work directory of the host.',
  effect: 'change',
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

/** Forgets the job afterwards, because a step that starts again after an undo has to change the file again. */
async function changeFile(
  context: ActionContext,
  host: string,
  command: RemoteCommand,
): Promise<z.output<typeof output>> {
  await runChanging({ host, command, exitCodes: {}, read: () => null }, context)
  await forgetJob(context.host(host), jobKey(context))
  return { changed: true }
}

const writeScript = shellScript('custom/file-write.sh')
const restoreScript = shellScript('custom/file-restore.sh')
