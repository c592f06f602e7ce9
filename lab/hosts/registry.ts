import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { controlGroup } from './cgroups.ts'
import { labNames } from './names.ts'
import { removeNetwork, takenNumbers } from './network.ts'
import { type HostsLabRecord, readRecord } from './record.ts'
import { isAlive } from '../../disk/process.ts'
import { tryLock } from '../lock.ts'

/**
 * Claims a free lab number, which identifies the lab's network, bridge and control groups on this machine. First cleans
 * up labs whose owner has died. `endLab` frees the number.
 */
export async function claimNumber(): Promise<number> {
  await sweepDeadLabs()
  const taken = await takenNumbers()
  for (let number = FIRST_NUMBER; number <= LAST_NUMBER; number++) {
    if (taken.has(number)) continue
    try {
      mkdirSync(registryEntry(number))
    } catch {
      continue
    }
    // An interrupted cleanup may have left these files. systemd-nspawn refuses to boot if they exist.
    removeTraces(labNames(number).machinePrefix)
    return number
  }
  throw new Error(
    'The maximum number of hosts labs on this machine has been reached. Stop some labs with `quorate lab hosts down`.',
  )
}

/** Registers a lab by writing its description for other processes to read. */
export function announceLab(record: HostsLabRecord): void {
  const file = recordFile(record.number)
  writeFileSync(`${file}.new`, `${JSON.stringify(record, null, 2)}\n`)
  renameSync(`${file}.new`, file)
}

/** Returns all registered labs on this machine. */
export function runningLabs(): HostsLabRecord[] {
  return numbers().flatMap((number) => readRecord(recordFile(number)) ?? [])
}

/** Returns true if the owner of a lab is running, or if the lab has no owner. */
export function ownerLives({ owner }: HostsLabRecord): boolean {
  return owner === undefined || isAlive(owner.pid, owner.startedTicks)
}

/** Stops labs whose owner has died and cleans up after interrupted starts. Returns their numbers. */
export async function sweepDeadLabs(): Promise<number[]> {
  mkdirSync(REGISTRY, { recursive: true, mode: 0o755 })
  // Without the lock, the slower of two sweeps would end a new lab that has claimed the freed number.
  let lock = tryLock(SWEEP_LOCK)
  while (lock.kind === 'held') {
    await sleep(50)
    lock = tryLock(SWEEP_LOCK)
  }
  try {
    const dead = numbers().filter(isDead)
    for (const number of dead) await endLab(number)
    return dead
  } finally {
    lock.release()
  }
}

/** Removes the processes, mounts, bridge, packet filter and control groups of a lab. Idempotent. */
export async function endLab(number: number): Promise<void> {
  const names = labNames(number)
  const group = controlGroup(names.group)
  await group.kill()
  await group.remove()
  await removeNetwork(number)
  removeTraces(names.machinePrefix)
  const directory = readRecord(recordFile(number))?.directory
  // Remove the large disk images, but keep the console logs.
  if (directory !== undefined) removeDisks(directory)
  rmSync(registryEntry(number), { recursive: true, force: true })
}

const REGISTRY = '/run/quorate-hosts-labs'
const SWEEP_LOCK = join(REGISTRY, 'sweeping')
const FIRST_NUMBER = 1
const LAST_NUMBER = 250
/** A lab number that is still unregistered after this time is assumed to be left over from an interrupted start. */
const START_TIMEOUT_MS = 120_000

const registryEntry = (number: number): string => join(REGISTRY, String(number))
const recordFile = (number: number): string => join(registryEntry(number), 'lab.json')

function numbers(): number[] {
  if (!existsSync(REGISTRY)) return []
  return readdirSync(REGISTRY)
    .filter((name) => /^\d+$/.test(name))
    .map(Number)
}

function isDead(number: number): boolean {
  const record = readRecord(recordFile(number))
  if (record !== undefined) return !ownerLives(record)
  try {
    return Date.now() - statSync(registryEntry(number)).mtimeMs > START_TIMEOUT_MS
  } catch {
    return false
  }
}

/** Removes the directories that a killed systemd-nspawn leaves behind. */
function removeTraces(machinePrefix: string): void {
  const place = '/run/systemd/nspawn/propagate'
  if (!existsSync(place)) return
  for (const name of readdirSync(place).filter((each) => each.startsWith(machinePrefix)))
    rmSync(join(place, name), { recursive: true, force: true })
}

function removeDisks(directory: string): void {
  const hosts = join(directory, 'hosts')
  if (!existsSync(hosts)) return
  for (const host of readdirSync(hosts))
    for (const name of readdirSync(join(hosts, host)).filter((each) => each !== 'console.log'))
      rmSync(join(hosts, host, name), { recursive: true, force: true })
}
