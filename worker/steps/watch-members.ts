import { setTimeout as sleep } from 'node:timers/promises'
import type { ClusterStatus, MemberStatus } from '../../dsl/inventory/member-status.ts'

/** Polls the state of every member until `signal` aborts, and reports each result. */
export async function watchMembers(
  look: () => Promise<readonly MemberStatus[]>,
  signal: AbortSignal,
  report: (sight: ClusterStatus) => void,
): Promise<void> {
  const unreachableSince = new Map<string, number>()
  /** Annotates an unreachable member with the time when it became unreachable. */
  const withSince = (member: MemberStatus, atMs: number): MemberStatus => {
    if (member.reachable) {
      unreachableSince.delete(member.name)
      return member
    }
    const unreachableSinceMs = unreachableSince.get(member.name) ?? atMs
    unreachableSince.set(member.name, unreachableSinceMs)
    return { ...member, unreachableSinceMs }
  }
  while (!signal.aborted) {
    try {
      const members = await look()
      const atMs = Date.now()
      if (!signal.aborted) report({ atMs, members: members.map((member) => withSince(member, atMs)) })
    } catch {
      // The next poll may succeed. For example, the inventory can be briefly invalid while it is being edited.
    }
    await sleep(everyMs, undefined, { signal }).catch(() => undefined)
  }
}

const everyMs = 1500
