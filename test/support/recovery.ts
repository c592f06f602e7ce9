import { createEtcdClient } from '../../lab/etcd-client.ts'
import { startWriter, type Writer } from '../../lab/writer.ts'
import { eventually, patienceMs, until } from './until.ts'
import { type ClusterAccess, liveEndpoints, verified } from './world.ts'

/** Waits until no member has a leader. A member notices the loss of quorum only after its election timeout. */
export function untilLeaderless(world: ClusterAccess): Promise<void> {
  const leaderless = async (): Promise<boolean> => {
    const leaders = await Promise.all(
      (await liveEndpoints(world)).map(async (endpoint) => {
        const client = createEtcdClient(endpoint, world.tls)
        try {
          return (await client.status()).leader
        } finally {
          client.close()
        }
      }),
    )
    return leaders.every((leader) => leader === '0')
  }
  return until('no member to have a leader', () => eventually(leaderless), patienceMs, 100)
}

/** Returns the revisions of the acknowledged writes that are lost, in order. */
export async function lostRevisions(world: ClusterAccess, writer: Writer): Promise<readonly number[]> {
  const { lost } = await verified(world, writer)
  return inOrder(lost.map((key) => writer.acknowledged().get(key) ?? 0))
}

/**
 * Returns how many entries an approval request says will be discarded from the survivor's log. The leader may have
 * acknowledged them before the survivor recorded that they were committed.
 */
export function announcedDiscards(question: string): number {
  const found = /The last (?:entry|(\d+) entries) in [^.]* not known to be committed/.exec(question)
  return found === null ? 0 : Number(found[1] ?? 1)
}

/** Returns the revisions of acknowledged writes that are higher than `revision`, in order. */
export const revisionsAbove = (
  acknowledged: ReadonlyMap<string, number>,
  revision: number,
): readonly number[] => inOrder([...acknowledged.values()].filter((each) => each > revision))

const inOrder = (revisions: readonly number[]): readonly number[] => revisions.toSorted((a, b) => a - b)

/** Runs `work`, in which a cluster loses quorum and recovers, while a client writes. Writes must succeed afterward. */
export async function writingThroughout(
  { endpoints, tls }: ClusterAccess,
  work: (writer: Writer) => Promise<void>,
): Promise<Writer> {
  const writer = startWriter({ endpoints, prefix: 'later/', workers: 2, pauseMs: 20, ...(tls && { tls }) })
  try {
    await work(writer)
    await moreWrites(writer, 20)
  } finally {
    await writer.stop()
  }
  return writer
}

/** Waits until more than `count` new writes are acknowledged. */
export function moreWrites(writer: Writer, count = 50): Promise<void> {
  const before = writer.figures().acknowledged
  return until(`${count} more writes`, () => writer.figures().acknowledged > before + count)
}
