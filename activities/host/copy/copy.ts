import { setTimeout as sleep } from 'node:timers/promises'
import { ActionError } from '../../common/failure.ts'
import type { SshRunOptions } from '../ssh/connection.ts'
import { ConnectionLost } from '../ssh/login.ts'
import { adoptSending, sendDirectly, unreachedNote, whyNotDirectly } from './copy-direct.ts'
import {
  abilitiesArgv,
  hashesArgv,
  hashesInput,
  hashFor,
  type HashName,
  parseHashes,
  sealedSuffix,
} from './copy-hashes.ts'
import { revoke, transferNames } from './copy-key.ts'
import {
  type ManifestEntry,
  type CopyManifest,
  manifestArgv,
  manifestDigest,
  parseManifest,
  requireSource,
  sizeOf,
  UnfitDirectory,
  withHashes,
  withoutContent,
} from './copy-manifest.ts'
import { firstDifference, isEmpty, type CopyPlan, planCopy } from './copy-plan.ts'
import { relay } from './copy-relay.ts'
import { finishArgv, flushArgv, leaveArgv } from './copy-script.ts'
import {
  type CopyProgress,
  type CopyRoute,
  type SentRanges,
  takeOver,
  type Transfer,
  runOrThrow,
} from './copy-transfer.ts'
import { SshHost } from '../ssh/hosts.ts'
import { jobDirectory } from '../ssh/job.ts'
import type { RemoteHost } from '../ssh/remote-host.ts'
import { redactedEnd } from '../../common/redact/secrets.ts'
import { waitForAll } from '../../common/on-every-host.ts'

export interface CopyRequest {
  readonly from: RemoteHost
  readonly fromPath: string
  readonly to: RemoteHost
  /**
   * Must be absent, empty, or an incomplete copy (one that contains `.quorate-incoming`). Files in it that the source
   * does not have are deleted.
   */
  readonly toPath: string
  /** Identifies the copy, in the same way as a job key. */
  readonly key: string
  /** Files whose content is not copied. If `toPath` has them, they get the source's owner and mode. */
  readonly keeps?: readonly string[]
  /** Default: no limit. */
  readonly bytesPerSecond?: number
  readonly signal?: AbortSignal
  readonly onProgress?: (progress: CopyProgress) => void
  /** `direct` from host to host, or `relay` through this process. Default: `direct` if possible. */
  readonly transport?: 'direct' | 'relay'
}

export interface CopyResult extends CopyRoute {
  readonly files: number
  readonly bytesTotal: number
  /** Includes bytes sent for this copy by a job that a crashed worker started. */
  readonly bytesSent: number
  /** SHA-256 of the names, modes, sizes and content at both ends. Set only by `copyExactly`; otherwise "". */
  readonly digest: string
  readonly durationMs: number
}

/** If the directories still differ after this many passes, one of them is being written to or a disk is faulty. */
const maxPasses = 4

/**
 * Makes `toPath` on one host identical to `fromPath` on another, and flushes it to disk. The source must not change
 * during the copy. Each pass hashes the blocks at both ends and sends those that differ, so a copy can resume after a
 * crash. The copy is done when a pass finds no difference. Throws `UnfitDirectory` before making any change (for
 * example, for symlinks or unrelated files in `toPath`), and `ActionError` for other failures.
 */
export async function copyExactly(request: CopyRequest): Promise<CopyResult> {
  const copy = await beginCopy(request, { forgetHashes: true })
  for (;;) {
    const pass = await planPass(copy, { hashAll: true })
    if (isEmpty(pass.plan)) {
      await finish(copy.transfer)
      return { ...resultOf(copy, pass), digest: manifestDigest(pass.source) }
    }
    // One pass is enough unless it was interrupted or a cached hash is wrong.
    if (copy.passes === 1) await forgetHashesOfSource(copy.transfer, sealedHashes(copy.transfer))
    await runPass(copy, pass)
  }
}

/**
 * Pre-copies a directory that is in use, so that a later `copyExactly` has little to do. The copy stays marked as
 * incomplete. `sealed` selects the files that are no longer written to; they are hashed now so that the final copy does
 * not have to read them. Throws the same errors as `copyExactly`.
 */
export async function copyAhead(
  request: CopyRequest,
  sealed: (files: readonly ManifestEntry[]) => readonly ManifestEntry[] = () => [],
): Promise<CopyResult> {
  const copy = await beginCopy(request, { forgetHashes: false })
  const pass = await runCompletePass(copy)
  await prepareFinalCopy(copy, sealed(filesOf(pass.source)))
  return resultOf(copy, pass)
}

/**
 * Like `copyExactly`, but verifies the result by calling `isIdentical`. For callers that have a cheaper way to compare
 * the directories than hashing every block.
 */
export async function copyAndCompare(
  request: CopyRequest,
  isIdentical: () => Promise<boolean>,
): Promise<CopyResult> {
  const copy = await beginCopy(request, { forgetHashes: true })
  let pass = await runCompletePass(copy)
  while (!(await isIdentical())) pass = await runCompletePass(copy)
  await finish(copy.transfer)
  return resultOf(copy, pass)
}

function newTransfer(request: CopyRequest): Transfer {
  const { from, to, fromPath, toPath, key, signal, onProgress, bytesPerSecond = 0 } = request
  to.refuseTransfer?.(`the blocks of ${fromPath} on ${from.name} that differ from ${toPath}`)
  if (!(from instanceof SshHost) || !(to instanceof SshHost))
    throw new TypeError('Directories can only be copied between hosts created by createHosts.')
  for (const path of [fromPath, toPath]) refuseOddPath(path)
  if (from.name === to.name && fromPath === toPath)
    throw new UnfitDirectory(`${fromPath} cannot be copied onto itself.`)
  const { id, tag } = transferNames(to, toPath)
  return {
    from,
    to,
    fromPath,
    toPath,
    key: jobDirectory(key),
    // Two inventory hosts can be the same machine and share a work directory.
    fromDir: `${from.workDir}/transfers/s${id}`,
    toDir: `${to.workDir}/transfers/${id}`,
    tag,
    report: (progress) => onProgress?.(progress),
    bytesPerSecond,
    signal,
  }
}

function refuseOddPath(path: string): void {
  const plain = /^\/.*[^/]$/s.test(path) && !/\p{Cc}/u.test(path) && !path.split('/').includes('..')
  if (!plain) throw new UnfitDirectory(`${JSON.stringify(path)} is not an absolute directory path.`)
}

/** A copy in progress. `runPass` updates it. */
interface RunningCopy {
  readonly transfer: Transfer
  readonly hash: HashName
  readonly keeps: readonly string[]
  /** True if the copy can be relayed through this process when the direct route fails. */
  readonly mayRelay: boolean
  readonly startMs: number
  /** The number of passes that have run. */
  passes: number
  sentBytes: number
  route: CopyRoute
  /** The error that interrupted the last pass. */
  problem?: string | undefined
}

/** The work for one pass. */
interface PlannedPass {
  readonly source: CopyManifest
  /** The size of the source. */
  readonly bytesTotal: number
  readonly plan: CopyPlan
}

async function beginCopy(
  request: CopyRequest,
  { forgetHashes }: { readonly forgetHashes: boolean },
): Promise<RunningCopy> {
  const startMs = Date.now()
  const { transport, keeps = [] } = request
  const transfer = newTransfer(request)
  const mayRelay = transport === undefined
  const [sentBytes, hash, viaBecause] = await waitForAll([
    adoptSending(transfer),
    hashOfBoth(transfer),
    mayRelay ? whyNotDirectly(transfer) : undefined,
    // The member has run since the last copy. If the clock went backward, its files could seem older than the hashes.
    forgetHashes ? forgetHashesOfSource(transfer) : undefined,
  ])
  const route: CopyRoute =
    viaBecause === undefined ? { via: transport ?? 'direct' } : { via: 'relay', viaBecause }
  return { transfer, hash, keeps, mayRelay, startMs, passes: 0, sentBytes, route }
}

/** Lists the source and the destination, hashes the blocks that may be identical, and plans the changes. */
async function planPass(
  { transfer, hash, keeps, passes }: RunningCopy,
  { hashAll }: { readonly hashAll: boolean },
): Promise<PlannedPass> {
  transfer.report({ phase: passes === 0 ? 'comparing' : 'proving', doneBytes: 0, totalBytes: 0 })
  const { from, fromPath, to, toPath, signal } = transfer
  const [whole, there] = await Promise.all([manifest(from, fromPath, signal), manifest(to, toPath, signal)])
  const listed = requireSource(withoutContent(whole, keeps, there), `${fromPath} on ${from.name}`)
  const target = withoutContent(there, keeps, there)
  const common = filesOf(listed).filter(({ path }) => target.entries.get(path)?.kind === 'file')
  const commonThere = common.flatMap(({ path }) => target.entries.get(path) ?? [])
  // `hashAll` also hashes files that only the source has, to detect all-zero blocks.
  const [ofSource, ofTarget] = await waitForAll([
    hashesOf(transfer, 'from', hash, hashAll ? filesOf(listed) : common),
    hashesOf(transfer, 'to', hash, commonThere),
  ])
  const source = withHashes(listed, ofSource)
  const plan = planCopy(source, withHashes(target, ofTarget))
  refuseForeign(transfer, target, plan)
  return { source, bytesTotal: sizeOf(whole), plan }
}

/** Sends the differing blocks. Throws if the maximum number of passes has been reached. */
async function runPass(copy: RunningCopy, { plan }: PlannedPass): Promise<void> {
  const { transfer } = copy
  if (copy.passes === maxPasses)
    throw stillDiffers(
      transfer,
      copy.problem ?? `They differ in ${firstDifference(plan) ?? 'their content'}.`,
    )
  const sent = await sendPass(copy, plan)
  copy.passes++
  copy.sentBytes += sent.bytes
  copy.route = sent.route
  copy.problem = sent.problem
}

/** Runs passes until one completes without interruption, and returns that pass. */
async function runCompletePass(copy: RunningCopy): Promise<PlannedPass> {
  for (;;) {
    const pass = await planPass(copy, { hashAll: false })
    await runPass(copy, pass)
    if (copy.problem === undefined) return pass
  }
}

const resultOf = (
  { sentBytes, route, startMs }: RunningCopy,
  { source, bytesTotal }: PlannedPass,
): CopyResult => ({
  files: filesOf(source).length,
  bytesTotal,
  bytesSent: sentBytes,
  digest: '',
  ...route,
  durationMs: Date.now() - startMs,
})

async function hashOfBoth({ from, to }: Transfer): Promise<HashName> {
  const ends = await Promise.all([from, to].map((host) => host.exec({ argv: abilitiesArgv, reads: true })))
  return hashFor(ends.map(({ stdout }) => stdout))
}

/**
 * Hashes the data copied so far and flushes it to disk while the member is still running, so that the final copy only
 * has to process what changed.
 */
async function prepareFinalCopy(
  { transfer, hash, keeps }: RunningCopy,
  sealed: readonly ManifestEntry[],
): Promise<void> {
  const { to, toPath, signal } = transfer
  const there = await manifest(to, toPath, signal)
  const target = withoutContent(there, keeps, there)
  await waitForAll([
    hashesOf(transfer, 'to', hash, filesOf(target)),
    hashesOf(transfer, 'from', hash, sealed, sealedHashes(transfer)),
    to.exec({ argv: flushArgv(toPath), privileged: true, timeoutMs: 600_000 }),
  ])
}

const filesOf = (manifest: CopyManifest): readonly ManifestEntry[] =>
  [...manifest.entries.values()].filter(({ kind }) => kind === 'file')

async function hashesOf(
  transfer: Transfer,
  end: 'from' | 'to',
  name: HashName,
  files: readonly ManifestEntry[],
  kept = keptHashes(transfer, end),
): Promise<ReadonlyMap<string, readonly string[]>> {
  if (files.length === 0) return new Map()
  const [host, root] = [transfer[end], transfer[`${end}Path`]]
  const argv = hashesArgv(root, name, kept)
  const where = `${root} on ${host.name}`
  const text = await runListing(host, where, argv, { stdin: hashesInput(files), signal: transfer.signal })
  return parseHashes(text, files, where)
}

const keptHashes = (transfer: Transfer, end: 'from' | 'to'): string => `${transfer[`${end}Dir`]}.${end}`
const sealedHashes = (transfer: Transfer): string => `${keptHashes(transfer, 'from')}${sealedSuffix}`

async function manifest(host: SshHost, path: string, signal: AbortSignal | undefined): Promise<CopyManifest> {
  const where = `${path} on ${host.name}`
  return parseManifest(await runListing(host, where, manifestArgv(path), { signal }), where)
}

/** Runs a script that reads a directory. It is read-only, so it is safe to retry after a dropped connection. */
async function runListing(
  host: SshHost,
  where: string,
  script: readonly string[],
  given: SshRunOptions,
): Promise<string> {
  const argv = host.privilegedArgv(script)
  const options = { ...given, repeatable: true }
  for (let tries = 1; ; tries++) {
    try {
      const ran = await host.run(argv, options)
      if (ran.code === 0) return ran.stdout
      throw new ActionError(`Could not list ${where}: ${redactedEnd(ran.stderr, 500)}`)
    } catch (error) {
      if (!(error instanceof ConnectionLost)) throw error
      if (tries === maxPasses)
        throw new ActionError(`The connection dropped while listing ${where}.`, { cause: error })
      await sleep(100 * tries)
    }
  }
}

/** Refuses to modify a non-empty directory that is not an unfinished Quorate copy. */
function refuseForeign({ to, toPath }: Transfer, target: CopyManifest, plan: CopyPlan): void {
  const holds = [...target.entries.values()].filter(({ path }: ManifestEntry) => path !== '.')
  if (target.state !== 'plain' || holds.length === 0 || isEmpty(plan)) return
  throw new UnfitDirectory(
    `${toPath} on ${to.name} contains files that are not from an unfinished copy (${holds[0]?.path}, ${holds.length} entries). ` +
      'Rename it or choose another directory.',
  )
}

async function sendPass({ transfer, route, mayRelay }: RunningCopy, plan: CopyPlan): Promise<SentRanges> {
  transfer.report({ phase: 'sending', doneBytes: 0, totalBytes: plan.sendBytes })
  if (isEmpty(plan)) return { bytes: 0, route }
  const files = [...new Set(plan.ranges.map(({ path }) => path))]
  const token = await takeOver(transfer, files, plan.operations)
  if (plan.ranges.length === 0) return { bytes: 0, route }
  if (route.via === 'relay') return relay(transfer, plan, files, token, route)
  const sent = await sendDirectly(transfer, plan, files, token)
  if (typeof sent !== 'string') return sent
  if (!mayRelay) throw new ActionError(`${transfer.from.name} cannot send to ${transfer.to.name}: ${sent}`)
  return relay(transfer, plan, files, token, { via: 'relay', viaBecause: sent })
}

const forgetHashesOfSource = (transfer: Transfer, ...more: readonly string[]): Promise<void> =>
  cleanSource(transfer, ['rm', '-rf', keptHashes(transfer, 'from'), ...more])

const cleanSource = ({ from }: Transfer, argv: readonly string[]): Promise<void> =>
  runOrThrow(from, 'remove cached hashes', { argv })

async function finish(transfer: Transfer): Promise<void> {
  transfer.report({ phase: 'finishing', doneBytes: 0, totalBytes: 0 })
  const { fromDir, to, toDir, toPath } = transfer
  const argv = finishArgv(toPath, [toDir, keptHashes(transfer, 'to')])
  const leftOnSource = [keptHashes(transfer, 'from'), sealedHashes(transfer), unreachedNote(transfer)]
  await waitForAll([
    runOrThrow(to, `finalize the copy in ${toPath}`, { argv, timeoutMs: 300_000 }),
    cleanSource(transfer, leaveArgv(fromDir, leftOnSource)),
    revoke(transfer),
  ])
}

function stillDiffers({ from, fromPath, to, toPath }: Transfer, problem: string): ActionError {
  return new ActionError(
    `${toPath} on ${to.name} still differs from ${fromPath} on ${from.name} after ${maxPasses} passes. ` +
      `${problem} Check that no process is writing to either directory and that the disk has free space, then retry.`,
  )
}
