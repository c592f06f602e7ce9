import { dirname } from 'node:path/posix'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import type { ActionContext, Precondition } from '../../../engine/action/action.ts'
import { allOf, type Answer, no, unknown, yes } from '../../../common/answer.ts'
import { attempt } from '../../../common/failure.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { readEveryMembership } from '../../access/client/membership.ts'
import { checkHostNeeds } from '../../../host/inspect/host-needs.ts'
import { type FileEdit, missingFile, readHostFile } from './host-file.ts'
import { ofThisCluster } from './members.ts'
import { unlessRefused } from '../../../common/unless-refused.ts'

type Input = { readonly cluster: string }

/** Builds the precondition that the members belong to this cluster. It passes if the action is not configured. */
export const oneCluster = (isConfigured: (cluster: Cluster) => boolean): Precondition<Input> => ({
  name: 'one-cluster',
  requires:
    'All responding members belong to a single cluster, and the inventory lists at least one peer URL of that cluster.',
  inputs: ['cluster'],
  establishedBy: ['service.stop', 'etcd.member.update', 'inventory.address', 'inventory.scheme'],
  check: unlessRefused(async ({ cluster: name }: Input, context: ActionContext) => {
    const cluster = clusterNamed(context.inventory, name)
    if (!isConfigured(cluster)) return
    const etcd = context.cluster(name)
    const answers = await readEveryMembership(etcd, etcd.hosts, { signal: context.signal })
    if (answers.length > 0) ofThisCluster(cluster, answers)
  }),
})

export type DependentFile = Pick<FileEdit, 'host' | 'path' | 'create' | 'hasSecrets'>

/** Builds the precondition that another system's file can be replaced. One failing host does not block the others. */
export const fileReplaceable = (
  filesOf: (cluster: Cluster) => readonly DependentFile[],
  locate?: (file: DependentFile, context: ActionContext) => Promise<object>,
): Precondition<Input> => ({
  name: 'file-replaceable',
  requires: 'At least one of the files listed in the inventory can be read and replaced.',
  inputs: ['cluster'],
  check: async ({ cluster }, context) => {
    const files = filesOf(clusterNamed(context.inventory, cluster))
    const check = async (file: DependentFile) => {
      const found = await attempt(async () => ({ ...file, ...(await locate?.(file, context)) }))
      return 'why' in found ? unknown(found.why) : checkFile(found.value, context)
    }
    const answers = await Promise.all(files.map(check))
    return answers.some(({ is }) => is === 'yes') ? yes : allOf(answers)
  },
})

async function checkFile(file: DependentFile, context: ActionContext): Promise<Answer> {
  const { host, path, create } = file
  const remote = context.host(host)
  const seen = await attempt(() =>
    Promise.all([readHostFile(remote, file), checkHostNeeds(remote, { writable: [dirname(path)] })]),
  )
  if ('why' in seen) return unknown(seen.why)
  const [{ text }, needs] = seen.value
  return text === undefined && !create ? no(missingFile(host, path)) : needs
}
