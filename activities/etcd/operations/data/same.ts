import { z } from 'zod'
import { defineAction } from '../../../engine/action/action.ts'
import { ActionError } from '../../../common/failure.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { severalAside } from './preconditions.ts'
import { databaseFile } from './database.ts'
import { type DataLayout, externalWalDir, logOf } from '../../access/host/names.ts'
import { digestsScript } from '../../access/host/scripts.ts'
import { readOutput } from '../../access/host/ask.ts'
import { etcdHost } from '../../access/host/etcd-host.ts'
import { findData } from '../../access/host/find-data.ts'

export const same = defineAction({
  name: 'dir.same',
  title: 'compare the data directories',
  doc: 'Compares the data directory that this run moved aside on one host with the active data directory on another host. Compares the SHA-256 of every file except the database, which is derived from the WAL. As long as the directories are identical, the member has not written anything on the new host and the old data is still current.',
  effect: 'read',
  needs: ['host'],
  names: { from: 'host', to: 'host' },
  subject: ['to', 'from'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster that the data belongs to'),
    from: z.string().describe('The host where this run moved the data directory aside'),
    to: z.string().describe('The host with the data directory to compare it with'),
  }),
  output: z.strictObject({
    identical: z.boolean().describe('Both directories have the same files with the same contents'),
    files: z.int().describe('Number of files in the directory that was moved aside'),
    differing: z.array(z.string()).describe('Files that differ or exist in only one directory; at most 20'),
  }),
  example: { cluster: 'demo', from: 'host-1', to: 'host-4' },
  timeoutMs: 30 * 60_000,
  run: async ({ cluster, from, to }, context) => {
    const { remote, layout: target } = etcdHost({ cluster, host: to }, context)
    const { host, layout, dataDir, dirs, aside } = await findData({ cluster, host: from }, context)
    const [path, second] = aside
    if (path === undefined) throw new ActionError(`This run has not moved ${dataDir} aside on ${from}.`)
    if (second !== undefined) throw new ActionError(severalAside(from, aside))
    const log = dirs.aside.find((each) => each.path === path)?.log ?? path
    const [left, right] = await Promise.all([
      digests(host, layout, path, log),
      digests(remote, target, target.dataDir, logOf(target)),
    ])
    const differing = differences(left, right)
    return { identical: differing.length === 0, files: left.size, differing: differing.slice(0, 20) }
  },
})

type Digests = ReadonlyMap<string, string>

function differences(left: Digests, right: Digests): readonly string[] {
  const names = new Set([...left.keys(), ...right.keys()])
  return [...names].filter((name) => left.get(name) !== right.get(name)).toSorted()
}

async function digests(host: RemoteHost, place: DataLayout, path: string, log: string): Promise<Digests> {
  const words = externalWalDir(place) === undefined ? [path] : [path, log]
  const output = await readOutput(host, path, digestsScript, words, { timeoutMs: 30 * 60_000 })
  const files = new Map(output.split('\n').filter(Boolean).map(byName))
  files.delete(`./${databaseFile}`)
  return files
}

/** Parses `DIGEST  ./NAME`, or `DIGEST *./NAME` from openssl. */
function byName(text: string): readonly [string, string] {
  const [, digest = '', name = text] = /^(\w+) [ *]?(.*)$/.exec(text) ?? []
  return [name, digest]
}
