import type { ActionContext, Precondition } from '../../engine/action/action.ts'
import { type Answer, no, unknown, yes } from '../../common/answer.ts'
import { readServiceFacts, whyNotStopped } from '../managers/proof.ts'
import { readDataDirectories, isClosed } from '../host/data-directories.ts'
import { asidePrefix, moveWords, stagingSuffix, suffixOf } from '../../host/files/names.ts'
import { freeScript, movableScript, verifiedScript } from '../host/scripts.ts'
import { type RemoteHost, whyFailed } from '../../host/ssh/remote-host.ts'
import { type OnHost, etcdHost } from '../host/etcd-host.ts'
import { askScript } from '../host/ask.ts'

const inputs = ['cluster', 'host']

/** Actions after which etcd may have ended. A member that was removed ends by itself. */
export const stoppingActions = [
  'service.stop',
  'service.stopTogether',
  'etcd.member.remove',
  'etcd.member.withdraw',
  'host.run.change',
  'host.run.disrupt',
]

const emptyingActions = ['dir.setAside', 'dir.deactivate', 'host.run.change', 'host.run.disrupt']

export const movable: Precondition<OnHost> = {
  name: 'data-directory-movable',
  requires:
    'The data directory and a log outside of it can be read, have no mount point within them, and the place of their copies is writable.',
  inputs,
  check: async (asked, context) => {
    const { host, layout, dirs } = await findData(asked, context)
    if (dirs.inPlace?.unreadable !== undefined) return unknown(dirs.inPlace.unreadable)
    return judgeByScript(host, movableScript, moveWords(layout, ''))
  },
}

export const closed: Precondition<OnHost> = {
  name: 'database-closed',
  requires: 'No process has the database open.',
  inputs,
  establishedBy: stoppingActions,
  check: async (asked, context) => {
    const { host, layout, dirs } = await findData(asked, context)
    const answer = isClosed(dirs, asked.host)
    if (answer.is !== 'unknown') return answer
    // The host has no program that tests a lock.
    const facts = await readServiceFacts(host, layout, dirs)
    return facts.service === 'stopped' && whyNotStopped(facts) === '' ? yes : answer
  },
}

export const copyVerified: Precondition<OnHost> = {
  name: 'copy-verified',
  requires: 'This run has made an exact copy on the host.',
  inputs,
  establishedBy: ['dir.copy', 'dir.deactivate'],
  check: (asked, context) =>
    judgeByScript(context.host(asked.host), verifiedScript, activationWords(asked, context)),
}

export const freeForCopy: Precondition<OnHost> = {
  name: 'data-directory-free',
  requires: 'The data directory is missing or has no data.',
  inputs,
  establishedBy: emptyingActions,
  check: (asked, context) =>
    judgeByScript(context.host(asked.host), freeScript, activationWords(asked, context)),
}

/** `path` names a directory of any run. Without it, this run's own is meant. */
interface Former extends OnHost {
  readonly path: string
}

export const freeForFormer: Precondition<Former> = {
  ...freeForCopy,
  inputs: [...inputs, 'path'],
  check: async (asked, context) => {
    const { host, layout, dataDir, aside } = await findFormerData(asked, context)
    const [path] = aside
    return path === undefined
      ? yes
      : judgeByScript(host, freeScript, moveWords(layout, suffixOf(dataDir, path)))
  },
}

export const oneAside: Precondition<Former> = {
  name: 'one-directory-aside',
  requires: 'The named directory was set aside, or this run has set at most one aside on the host.',
  inputs: [...inputs, 'path'],
  check: async (asked, context) => {
    const { aside, dirs } = await findFormerData(asked, context)
    if (aside.length > 1) return no(severalAside(asked.host, aside))
    if (aside.length === 1 || asked.path === '') return yes
    const known = dirs.aside.map(({ path }) => path).join(', ') || 'none'
    return no(`${asked.path} is not a data directory that was set aside on ${asked.host}. It has: ${known}.`)
  },
}

/** Like `findData`, with the directories that `dir.restore` may put back as `aside`. */
export async function findFormerData(asked: Former, context: ActionContext) {
  const found = await findData(asked, context)
  if (asked.path === '') return found
  return { ...found, aside: found.dirs.aside.map(({ path }) => path).filter((path) => path === asked.path) }
}

export const severalAside = (host: string, aside: readonly string[]): string =>
  `This run has set several directories aside on ${host}: ${aside.join(', ')}. Name the right one as the path of dir.restore.`

/** Returns the data directories on a host. `aside` are the paths that this run has set aside. */
export async function findData(asked: OnHost, context: ActionContext) {
  const { remote: host, layout } = etcdHost(asked, context)
  const { dataDir } = layout
  const dirs = await readDataDirectories(host, layout)
  const prefix = asidePrefix(context.run)
  const aside = dirs.aside
    .map(({ path }) => path)
    .filter((path) => suffixOf(dataDir, path).startsWith(prefix))
  return { host, layout, dataDir, dirs, aside }
}

/** Returns the file in which an activation notes whose copy is in place. */
export const activationNote = ({ workDir }: RemoteHost, dataDir: string): string =>
  `${workDir}/activated${dataDir.replaceAll('/', '_')}`

/** Returns the arguments of the scripts that activate this run's copy or take it back. */
export function activationWords(asked: OnHost, context: ActionContext): readonly string[] {
  const { remote, layout } = etcdHost(asked, context)
  return moveWords(layout, stagingSuffix(context.run), activationNote(remote, layout.dataDir))
}

/** Runs a script that only reads, and that exits with 80 to refuse. */
async function judgeByScript(host: RemoteHost, script: string, words: readonly string[]): Promise<Answer> {
  const exited = await askScript(host, script, words)
  if (exited.code === 0) return yes
  if (exited.code === 80) return no(`On ${host.name}, ${exited.stderr.trim()}.`)
  return unknown(`The data directory on ${host.name} could not be read: ${whyFailed(exited)}.`)
}
