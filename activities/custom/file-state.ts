import { ActionError } from '../common/failure.ts'
import { shellScript } from '../common/shell-script.ts'
import type { ActionContext } from '../engine/action/action.ts'
import { whyFailed } from '../host/ssh/remote-host.ts'
import { sha256Of } from '../common/sha256.ts'

/** The maximum file size, in bytes, that `file.write` writes and that a plan compares. */
export const longestFile = 256 * 1024

export interface FileAddress {
  readonly host: string
  readonly path: string
}

export interface PresentFile {
  readonly sha256: string
  readonly mode: number
  /** The owner's name and numeric ID. */
  readonly user: readonly string[]
  readonly group: readonly string[]
  /** Absent if the file is too large or is not text. */
  readonly text?: string
}

export interface FileState {
  /** `other`: a directory, a device or a dangling symbolic link. */
  readonly file: PresentFile | 'none' | 'other'
  readonly writtenByRun: boolean
  readonly writtenByStep: boolean
}

/**
 * Returns the directory for saving the original file. The copy is not stored next to the file, because many programs
 * read every file in a directory.
 */
export const keptDirectory = ({ host, path }: FileAddress, context: ActionContext): string =>
  `${context.host(host).workDir}/files/${context.run.key}/${sha256Of(`${host} ${path}`).slice(0, 16)}`

export const stepMark = ({ step }: ActionContext): string => `step-${sha256Of(step).slice(0, 16)}`

/** Throws `ActionError` if the file cannot be read. */
export async function readFileState(place: FileAddress, context: ActionContext): Promise<FileState> {
  const { host, path } = place
  const words = [path, keptDirectory(place, context), stepMark(context), String(longestFile)]
  const argv = ['sh', '-c', script, 'look', ...words]
  const ran = await context.host(host).exec({ argv, reads: true, privileged: true, prints: 'data' })
  const [head = '', facts = '', ...lines] = ran.stdout.split('\n')
  const [is, byRun, byStep] = head.split(' ')
  if (ran.code !== 0 || (is !== 'file' && is !== 'none' && is !== 'other'))
    throw new ActionError(`Could not read ${path} on ${host}: ${whyFailed(ran)}.`)
  return {
    file: is === 'file' ? presentFile(facts, lines.join('\n')) : is,
    writtenByRun: byRun === 'yes',
    writtenByStep: byStep === 'yes',
  }
}

function presentFile(facts: string, text: string): PresentFile {
  const [sha256 = '', , mode = '', user = '', group = '', uid = '', gid = ''] = facts.split('/')
  return {
    sha256,
    mode: Number.parseInt(mode, 8),
    user: [user, uid],
    group: [group, gid],
    ...(sha256Of(text) === sha256 && !text.includes('\0') && { text }),
  }
}

const script = shellScript('custom/file-look.sh')
