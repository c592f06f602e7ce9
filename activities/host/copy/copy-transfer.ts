import { randomBytes } from 'node:crypto'
import { ActionError } from '../../common/failure.ts'
import type { Operation } from './copy-plan.ts'
import { openArgv, openInput } from './copy-script.ts'
import type { SshHost } from '../ssh/hosts.ts'
import { redactedEnd } from '../../common/redact/secrets.ts'

export interface CopyProgress {
  readonly phase: 'comparing' | 'sending' | 'proving' | 'finishing'
  readonly doneBytes: number
  readonly totalBytes: number
}

/** A directory copy between two hosts. */
export interface Transfer {
  readonly from: SshHost
  readonly to: SshHost
  readonly fromPath: string
  readonly toPath: string
  /** Identifies the copy. Safe in a file name. */
  readonly key: string
  /** The sender's working directory on the source. */
  readonly fromDir: string
  /** The receiver's working directory on the destination. */
  readonly toDir: string
  /** The comment that identifies the transfer's line in the destination's authorized_keys. */
  readonly tag: string
  /** 0 for no limit. */
  readonly bytesPerSecond: number
  readonly signal?: AbortSignal | undefined
  readonly report: (progress: CopyProgress) => void
}

export interface CopyRoute {
  readonly via: 'direct' | 'relay'
  /** The reason for `relay`, if a direct copy was tried. */
  readonly viaBecause?: string
}

export interface SentRanges {
  readonly bytes: number
  readonly route: CopyRoute
  /** The error that interrupted the pass. The next pass sends the missing blocks. */
  readonly problem?: string
}

/** Kills old receivers, prepares the destination, and returns the token of the new pass. */
export async function takeOver(
  { to, toDir, toPath, key }: Transfer,
  files: readonly string[],
  operations: readonly Operation[],
): Promise<string> {
  const token = randomBytes(8).toString('hex')
  const { code, stderr } = await to.exec({
    argv: openArgv(toDir, toPath, token, key),
    stdin: openInput(files, operations),
    privileged: true,
    repeatable: true,
    timeoutMs: 600_000,
  })
  if (code === 0) return token
  throw new ActionError(`Could not prepare ${toPath} on ${to.name}: ${redactedEnd(stderr, 500)}`)
}

/** Returns the key of the send job on the source. Each pass has its own job. */
export const sendingKey = ({ key }: Transfer, token: string): string => `${key}.send-${token}`
