import type { Archive } from '../record/archive.ts'
import { anchorFile } from './anchor-file.ts'
import type { AnchorTarget } from './anchor-line.ts'
import { anchorSyslog } from './anchor-syslog.ts'
import { thrownMessage } from '../record/failure.ts'
import { type StoredCheckpoint, StoreError } from '../record/store.ts'

/**
 * Copies of the checkpoints, stored outside the audit log. Write access to the audit log is not enough to rewrite them,
 * so verification can detect tampering by comparing the two.
 */
export type Anchors = ReturnType<typeof openAnchors>

/**
 * Opens a comma-separated list of targets: `file:/mnt/audit/anchors.log`, `syslog:` for the local syslog, or
 * `syslog:udp://HOST:514`. Throws `StoreError` for anything else.
 */
export function openAnchors(setting: string) {
  const targets = setting
    .split(',')
    .map((part) => part.trim())
    .filter((part) => part !== '')
    .map(targetOf)
  return {
    /**
     * Sends each target the checkpoints it is missing, including any that failed earlier. Returns an error message for
     * each failed target instead of throwing.
     */
    publish: async (archive: Archive): Promise<readonly string[]> =>
      (await Promise.all(targets.map((target) => publishTo(target, archive)))).flat(),
  }
}

function targetOf(setting: string): AnchorTarget {
  const [, kind, where = ''] = /^(file|syslog):(.*)$/.exec(setting) ?? []
  if (kind === 'file' && where.startsWith('/')) return anchorFile(where)
  const syslog = kind === 'syslog' ? anchorSyslog(where) : undefined
  if (syslog !== undefined) return syslog
  throw new StoreError(
    `Invalid anchor "${setting}". Use file:/ABSOLUTE/PATH, syslog: or syslog:udp://HOST:PORT.`,
  )
}

async function publishTo(target: AnchorTarget, archive: Archive): Promise<readonly string[]> {
  try {
    const last = await target.last(archive)
    let batch: StoredCheckpoint[] = []
    for await (const checkpoint of archive.checkpoints(undefined, last)) {
      batch.push(checkpoint)
      if (batch.length < BATCH_SIZE) continue
      await target.put(batch)
      batch = []
    }
    if (batch.length > 0) await target.put(batch)
    return []
  } catch (error) {
    const retry = 'Quorate will retry at the next checkpoint.'
    return [`Could not anchor checkpoints at ${target.name}: ${thrownMessage(error)}. ${retry}`]
  }
}

const BATCH_SIZE = 100
