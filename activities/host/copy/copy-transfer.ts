import { randomBytes } from 'node:crypto'
import { ActionError } from '../../common/failure.ts'
import type { Operation } from './copy-plan.ts'
import { openArgv, openInput } from './copy-script.ts'
import type { SshHost } from '../ssh/hosts.ts'
import { redactedEnd } from '../../common/redact/secrets.ts'
import type { RemoteCommand } from '../ssh/remote-host.ts'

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
  const command = { argv: openArgv(toDir, toPath, token, key), stdin: openInput(files, operations) }
  await runOrThrow(to, `prepare ${toPath}`, { ...command, timeoutMs: 600_000 })
  return token
}

/** Runs a privileged command that can safely run twice. `what` completes "Could not" in the error. */
export async function runOrThrow(host: SshHost, what: string, command: RemoteCommand): Promise<void> {
  const { code, stderr } = await host.exec({ ...command, privileged: true, repeatable: true })
  if (code !== 0) throw new ActionError(`Could not ${what} on ${host.name}: ${redactedEnd(stderr, 500)}`)
}

/** Returns the key of the send job on the source. Each pass has its own job. */
export const sendingKey = ({ key }: Transfer, token: string): string => `${key}.send-${token}`
